// Package webtest tests the console's pages without a browser. It checks every HTML response for
// what a browser test would find later: script, inline styles, duplicate IDs, controls without a
// label, tables without a caption, characters that change the direction of text, and the words in jargon.txt.
//
// Within cmd/entente, it may import web.
package webtest
