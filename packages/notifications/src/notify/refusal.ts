/** Recognizes the services that refuse a notification with the HTTP status 200. */

/** Services report a success with these codes. */
const SUCCESS_CODES: ReadonlySet<number> = new Set([0, 200, 10_000, 20_000])

/** The fields of a JSON answer, and the values with which they report an error. */
const IS_ERROR: Readonly<Record<string, (value: unknown, answer: Answer) => boolean>> = {
  // WeCom and DingTalk
  errcode: value =>
    hasContent(value) && (typeof value === 'object' || !SUCCESS_CODES.has(Number(value))),
  // Feishu
  code: (value, { msg }) =>
    typeof msg === 'string' &&
    !/^(?:ok|succe)/i.test(msg) &&
    typeof value === 'number' &&
    isErrorCode(value),
  // Slack's API and Telegram
  ok: value => value === false,
  // Rocket.Chat
  success: value => value === false,
  status: isErrorWord,
  result: isErrorWord,
  error: hasContent,
  errors: hasContent,
}

/** The connectors of Microsoft Teams answer in plain text. */
const TEAMS_ERROR =
  /^(?:Webhook message delivery failed|Microsoft Teams endpoint returned HTTP error)/

type Answer = Readonly<Record<string, unknown>>

/**
 * Describes the error that the body of an answer reports, or returns undefined. It quotes no text
 * of the body, which may repeat the secret part of the URL.
 */
export function findRefusal(body: string): string | undefined {
  if (TEAMS_ERROR.test(body)) return 'an error'
  const answer = parseObject(body)
  const [field] = Object.entries(IS_ERROR).find(([name, is]) => is(answer[name], answer)) ?? []
  if (field === undefined) return undefined
  const value = answer[field]
  const isQuotable = typeof value === 'number' || typeof value === 'boolean'
  return isQuotable ? `an error ("${field}": ${value})` : `an error in the field "${field}"`
}

function parseObject(body: string): Answer {
  try {
    return Object(JSON.parse(body)) as Answer
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    return {}
  }
}

/** In the field `code`, other small numbers, such as 1, can also mean a success. */
function isErrorCode(code: number): boolean {
  return code < 0 || (code >= 400 && !SUCCESS_CODES.has(code))
}

function isErrorWord(value: unknown): boolean {
  return typeof value === 'string' && /^(?:error|fail|failed|failure)$/i.test(value)
}

function hasContent(value: unknown): boolean {
  const parts = typeof value === 'object' ? Object.values(value ?? {}) : [value]
  return parts.some(part => Boolean(part) && !isSuccessWord(part))
}

function isSuccessWord(value: unknown): boolean {
  return typeof value === 'string' && /^(?:0|ok|none|false|success)$/i.test(value)
}
