import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { parseXml, XmlError } from './xml-document.ts'

const textOf = (xml: string): string => parseXml(xml).text

describe('the text of an element', () => {
  const rows: readonly (readonly [string, string, string])[] = [
    ['CDATA is taken literally', '<c>x<![CDATA[<y>&amp;]]>z</c>', 'x<y>&amp;z'],
    ['adjacent CDATA sections are joined', '<c><![CDATA[a]]><![CDATA[b]]></c>', 'ab'],
    ['an empty CDATA section adds no text', '<c><![CDATA[]]></c>', ''],
    ['a comment is not text', '<c>x<!-- & < c -->y</c>', 'xy'],
    ['the text of child elements is included', '<c>x<b>q</b>y</c>', 'xqy'],
    ['white space is preserved', '<c> \t x\n</c>', ' \t x\n'],
    ['the five predefined entities are expanded', '<c>&lt;&gt;&amp;&quot;&apos;</c>', '<>&"\''],
    ['numeric character references are expanded', '<c>&#65;&#x42;&#x1F600;</c>', 'AB\u{1f600}'],
    ['an escaped ampersand is not expanded twice', '<c>&amp;lt;</c>', '&lt;'],
    ['Windows line ends become newlines', '<c>a\r\nb\rc</c>', 'a\nb\nc'],
    ['a byte order mark is skipped', '\ufeff<c>x</c>', 'x'],
    [
      'nested declared entities are expanded',
      '<!DOCTYPE c [<!ENTITY q "z"><!ENTITY r \'&q;&#65;&#x42;&q;\'>]><c>&r;</c>',
      'zABz',
    ],
    [
      'a DOCTYPE that refers to an external DTD is ignored',
      '<!DOCTYPE c SYSTEM "x.dtd"><c>x</c>',
      'x',
    ],
  ]
  test.each(rows)('%s', (_, xml, expected) => expect(textOf(xml)).toBe(expected))

  test('the XML parser decodes attribute values and removes the namespace prefix from names', () => {
    const root = parseXml('<xi:include xmlns:xi="u" href="a&amp;b"/>')
    expect(root.name).toBe('include')
    expect(root.attributes.get('href')).toBe('a&b')
  })
})

describe('malformed XML documents', () => {
  const rows: readonly (readonly [string, string, RegExp, number])[] = [
    ['an empty file', '', /root element/, 1],
    ['plain text', 'garbage', /outside of root/, 1],
    ['missing end tags', '<c>\n<p>\n', /unclosed tag: p/, 3],
    ['a wrong end tag', '<c>\n<name>a</nam></c>', /unexpected close tag/, 2],
    ['a bare ampersand', '<c>\n\nx & y\n\n;</c>', /a bare "&": write &amp;/, 3],
    ['an ampersand without an end', '<c><!-- & -->\nx &y z</c>', /a bare "&": write &amp;/, 2],
    ['an undeclared entity', '<c>\n&nope;</c>', /undefined entity/, 2],
    ['an undeclared entity in an attribute', '<c>\n<p a="&nope;"/></c>', /undefined entity/, 2],
    ['an invalid character reference', '<c>\n&#0;</c>', /malformed character entity/, 2],
    ['half a surrogate pair', '<c>&#xD800;</c>', /malformed character entity/, 1],
    ['two roots', '<a/>\n<b/>', /only one root/, 2],
    ['text after the root element', '<a/>\nx', /outside of root/, 2],
    ['an attribute without quotes', '<c a=b/>', /unquoted attribute/, 1],
    [
      'an external entity',
      '<!DOCTYPE c [<!ENTITY x SYSTEM "file:///etc/passwd">]><c>&x;</c>',
      /external/,
      1,
    ],
    ['a parameter entity', '<!DOCTYPE c [<!ENTITY % x "y">]><c/>', /external/, 1],
    ['an entity that contains markup', '<!DOCTYPE c [<!ENTITY x "<b/>">]><c>&x;</c>', /markup/, 1],
    ['a recursive entity', '<!DOCTYPE c [<!ENTITY x "&x;">]>\n<c>&x;</c>', /deep/, 2],
  ]
  test.each(rows)('the XML parser rejects %s and reports the line', (_, xml, message, line) => {
    const error = errorOf(() => parseXml(xml))
    expect(error.message).toMatch(message)
    expect(error.line).toBe(line)
  })

  test('the XML parser rejects a document whose nested entities expand beyond the size limit', () => {
    const names = [...'bcdefgh']
    const grow = names.map((name, at) => `<!ENTITY ${name} "${`&${'abcdefg'[at]};`.repeat(10)}">`)
    const xml = `<!DOCTYPE c [<!ENTITY a "aaaaaaaaaa">${grow.join('')}]><c>&h;</c>`
    expect(errorOf(() => parseXml(xml)).message).toMatch(/expanded entities are longer than/)
  })

  test('the XML parser rejects a document whose elements are nested beyond the depth limit', () => {
    const xml = `${'<a>'.repeat(500)}${'</a>'.repeat(500)}`
    expect(() => parseXml(xml)).toThrow(XmlError)
  })
})

test('parsing any input either returns an element or throws an XmlError', () => {
  const piece = fc.constantFrom(
    '<',
    '>',
    '/',
    '&',
    ';',
    '"',
    "'",
    '=',
    ' ',
    '\n',
    '<!--',
    '-->',
    '<![CDATA[',
    ']]>',
    '<!DOCTYPE',
    '[',
    ']',
    '<!ENTITY',
    '<?',
    '?>',
    '<a',
    '</a>',
    'a',
    '#',
    'lt',
    '\u0000',
  )
  fc.assert(
    fc.property(fc.array(piece, { maxLength: 30 }), pieces => {
      try {
        parseXml(pieces.join(''))
      } catch (error) {
        expect(error).toBeInstanceOf(XmlError)
      }
    }),
  )
})

test('the XML parser returns any text unchanged, whether it was written with escapes or as CDATA', () => {
  const character = fc.constantFrom(
    ...'ab <>&"\'\n\t]é€'.split(''),
    '\u{1f600}',
    ']]>',
    '&lt;',
    '<!--',
  )
  fc.assert(
    fc.property(fc.array(character, { maxLength: 20 }), characters => {
      const text = characters.join('')
      const escaped = text.replace(/[<>&"]/g, found => `&#${found.codePointAt(0)};`)
      expect(textOf(`<c>${escaped}</c>`)).toBe(text)
      const cdata = text.split(']]>').join(']]]]><![CDATA[>')
      expect(textOf(`<c><![CDATA[${cdata}]]></c>`)).toBe(text)
    }),
  )
})

function errorOf(run: () => unknown): XmlError {
  try {
    run()
  } catch (error) {
    if (error instanceof XmlError) return error
    throw error
  }
  throw new Error('it was accepted')
}

test('unclosed comments in a DOCTYPE are read in linear time', { timeout: 20_000 }, () => {
  const doctype = `<!DOCTYPE configuration [<!NOTATION n SYSTEM "${'<!--'.repeat(400_000)}">]>`
  expect(parseXml(`${doctype}<configuration/>`).name).toBe('configuration')
})

test.each([
  '<!NOTATION n SYSTEM "<!--">',
  "<?note it's <!-- ?>",
  `<!NOTATION n SYSTEM '<!ENTITY a "2">'>`,
])('an entity can be declared after %s', before => {
  expect(parseXml(`<!DOCTYPE c [${before}<!ENTITY a '1'>]><c>&a;</c>`).text).toBe('1')
})
