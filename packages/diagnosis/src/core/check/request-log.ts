import { cmd } from '@baton/runtime'
import type { Running } from './facts.ts'
import type { Found } from './findings.ts'

/** Any line for this logger is the operator's choice, be it a level or a file of its own. */
const IS_CONFIGURED = /^\s*log4j\.logger\.http(\.requests(\.namenode)?)?\s*[=:\s]/m
const IS_ROOT_QUIET = /^\s*log4j\.rootLogger\s*[=:]\s*(WARN|ERROR|FATAL|OFF)/im

/** Since 3.4, Hadoop's `HttpRequestLog` writes to the main log unless its logger is configured. */
export function findRequestLog({ site, statuses, log4j }: Running): readonly Found[] {
  const logsRequests = statuses
    .flatMap(({ nameNodes }) => nameNodes)
    .some(({ software: { implementation, version } }) => {
      const [major = 0, minor = 0] = (version ?? '').split('.').map(Number)
      return implementation === 'java' && (major > 3 || (major === 3 && minor >= 4))
    })
  if (!logsRequests || log4j === '' || IS_CONFIGURED.test(log4j) || IS_ROOT_QUIET.test(log4j))
    return []
  return [
    {
      key: 'log4j.logger.http.requests',
      topic: 'the request log',
      files: [`${site.directory}/log4j.properties`],
      why: "this file does not configure the logger http.requests, so a NameNode writes a line to its log for each request to its web port. Baton's controllers and console send such requests every few seconds",
      remedy: `add the line log4j.logger.http.requests=WARN on the NameNodes' hosts. Until their next restart, run for each: ${cmd`hadoop daemonlog -setlevel HOST:WEB_PORT http.requests WARN`}`,
    },
  ]
}
