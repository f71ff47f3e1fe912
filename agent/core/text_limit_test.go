package core_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/memory"
)

// ADF cannot represent another system's attachment, but an edit there must not remove it.
func TestEditKeepsAnImageThatTheEditorCannotShow(t *testing.T) {
	t.Parallel()
	w, acme, globex := newYAMLWorld(t, 1, memory.All(), "description: {type: richtext}",
		"title: title, description: {field: description, format: html}", "title: title, description: {field: description, format: adf}")
	a, b := w.share()
	const mail = `<div class="x"><p>see <img src="cid:a"></p><blockquote><h1>Log</h1></blockquote></div>`
	acme.edit(a, "description", mail)
	w.runUntilIdle()
	record, _ := globex.sys.Get(b)
	globex.edit(b, "description", strings.Replace(record.Fields["description"].AsText(), "see", "look", 1))
	w.runUntilIdle()
	acme.wantField(a, "description", strings.Replace(mail, "see", "look", 1))
	if n := len(acme.holds()) + len(globex.holds()); n > 0 {
		t.Errorf("%d holds, want none", n)
	}
}
