// Loading `string-width` takes 25 ms. Only `require` can put that off until a synchronous first use.
exports.stringWidth = text => require('string-width').default(text)
