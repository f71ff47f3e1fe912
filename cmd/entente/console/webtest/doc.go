// Package webtest tests the console's pages without a browser. It checks every HTML response for
// what a browser test would find later: script, inline styles, duplicate IDs, controls without a
// label, tables without a caption, and characters that change the direction of text.
//
// Within cmd/entente, it may import web.
package webtest
