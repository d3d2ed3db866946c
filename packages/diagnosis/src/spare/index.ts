export { surveyCluster, type SurveyOptions } from './survey-cluster.ts'
