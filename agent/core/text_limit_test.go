package core_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// A text that cannot be converted is held by the site that has to convert it. A binding
// without a format passes any text on, as a hostile partner would.
func TestTooComplexTextIsHeld(t *testing.T) {
	t.Parallel()
	const (
		pactFields = "description: {type: richtext}, comments: {type: collection<comment>}"
		unchecked  = "title: title, description: description, comments: {field: comments}"
		textile    = "title: title, description: {field: description, format: textile}, comments: {field: comments, format: textile}"
	)
	dense := strings.Repeat("*a* ", 15_000) + "b"
	for name, rules := range map[string]string{"local": textile, "partner": unchecked} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex := newYAMLWorld(t, 1, memory.All(), pactFields, rules, textile)
			holder := map[string]*site{"local": acme, "partner": globex}[name]
			a, b := w.share()
			acme.edit(a, "description", dense, "title", "still syncs")
			acme.comment(a, dense)
			acme.comment(a, "hello")
			w.runUntilIdle()
			var codes []string
			for _, hold := range holder.holds() {
				codes = append(codes, hold.Code)
			}
			if want := []string{"value.too_complex", "value.too_complex"}; !slices.Equal(codes, want) {
				t.Fatalf("holds are %q, want %q for the description and the comment", codes, want)
			}
			globex.wantField(b, "title", "still syncs")
			globex.wantWrites(connectors.WriteAddEntry, 1)

			acme.edit(a, "description", "simple")
			w.runUntilIdle()
			globex.wantField(b, "description", "simple")
			if hold, held := holder.holds()["description"]; held {
				t.Errorf("the hold outlasts the edit: %+v", hold)
			}
		})
	}
}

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
