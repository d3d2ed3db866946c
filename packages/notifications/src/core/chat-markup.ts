/**
 * Keeps a chat from reading mentions and links into a text, which may quote an operator's reason or
 * a NameNode's error. The text stays readable for a receiver that has no markup, so it gets no
 * entities or backslashes.
 */
export function withoutChatMarkup(text: string): string {
  return (
    text
      // Slack, Google Chat, Teams and HTML: `<!channel>`, `<URL|label>`, `<at>`.
      .replaceAll(
        /<(?=\S)([^<>]*)(>?)/g,
        (_, inside: string, end: string) => `‹${inside}${end && '›'}`,
      )
      // Markdown: `[label](URL)`.
      .replaceAll('](', '] (')
      // Mattermost, Rocket.Chat, Discord and Zulip: `@here`, `@**all**`. Addresses stay as they are.
      .replaceAll(/(?<![a-z\d])@(?=[\p{L}\d_*])|@(?=(?:everyone|here)(?!\.\w))/giu, '@\u200B')
  )
}
