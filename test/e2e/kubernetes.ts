import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse, parseAllDocuments } from 'yaml'
import { ROOT } from '../harness/paths.ts'

/**
 * The folder of the shipped Kubernetes manifests. The types below cover the fields that the tests
 * read.
 */

export const MANIFESTS = join(ROOT, 'deploy/container/kubernetes')

interface Metadata {
  readonly name: string
}

export interface StatefulSet {
  readonly apiVersion: 'apps/v1'
  readonly kind: 'StatefulSet'
  readonly metadata: Metadata
  readonly spec: {
    readonly serviceName: string
    readonly replicas: number
    readonly ordinals?: { readonly start: number }
    readonly selector: Selector
    readonly template: {
      readonly metadata: { readonly labels: Labels }
      readonly spec: PodSpec
    }
    readonly volumeClaimTemplates: readonly { readonly metadata: Metadata }[]
  }
}

type Labels = Readonly<Record<string, string>>

export interface Selector {
  readonly matchLabels: Labels
}

export interface PodSpec {
  readonly securityContext: Readonly<Record<'runAsUser' | 'runAsGroup' | 'fsGroup', number>>
  readonly initContainers?: readonly Container[]
  readonly containers: readonly Container[]
  readonly volumes: readonly Volume[]
}

export interface Volume {
  readonly name: string
  readonly configMap?: Metadata
  readonly downwardAPI?: { readonly items: readonly { path: string; fieldRef: FieldRef }[] }
}

interface FieldRef {
  readonly fieldPath: string
}

export interface Container {
  readonly name: string
  readonly image: string
  readonly restartPolicy?: 'Always'
  readonly command?: readonly string[]
  readonly args?: readonly string[]
  readonly env?: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: { readonly fieldRef: FieldRef }
  }[]
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[]
  readonly readinessProbe?: Probe
  readonly livenessProbe?: Probe
  readonly securityContext?: { readonly readOnlyRootFilesystem?: boolean }
  readonly volumeMounts: readonly { name: string; mountPath: string; subPath?: string }[]
}

export interface Probe {
  readonly httpGet?: { readonly path: string; readonly port: string }
  readonly tcpSocket?: { readonly port: string }
}

interface Other {
  readonly apiVersion: string
  readonly kind: 'Service' | 'PodDisruptionBudget'
  readonly metadata: Metadata
  readonly spec: { readonly selector: unknown }
}

export interface Kustomization {
  readonly resources: readonly string[]
  readonly configMapGenerator: readonly { readonly name: string; readonly files: string[] }[]
  readonly images: readonly { readonly name: string; readonly newTag: string }[]
}

const textOf = (file: string): string => readFileSync(join(MANIFESTS, file), 'utf8')

export const readKustomization = (): Kustomization =>
  parse(textOf('kustomization.yaml')) as Kustomization

export function readManifests(): readonly (StatefulSet | Other)[] {
  return readKustomization().resources.flatMap(file =>
    parseAllDocuments(textOf(file)).map(document => document.toJS() as StatefulSet | Other),
  )
}

export const readStatefulSets = (): readonly StatefulSet[] =>
  readManifests().filter(object => object.kind === 'StatefulSet')

/** Returns the names of a StatefulSet's pods, such as `baton-server-1`. */
export function podNames({ metadata, spec }: StatefulSet): readonly string[] {
  const start = spec.ordinals?.start ?? 0
  return Array.from({ length: spec.replicas }, (_, at) => `${metadata.name}-${start + at}`)
}
