// Loading the library takes up to 25 ms. Only `require` can put that off until a synchronous first
// use. The better known `string-width` needs `Intl.Segmenter`, which crashes a Node with small ICU.
exports.stringWidth = text => require('fast-string-width').default(text)
