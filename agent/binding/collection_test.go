package binding_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

func TestAttachments(t *testing.T) {
	p := &pact.Pact{
		Name: "ops", Version: 1, Members: []crdt.Site{"acme", "globex"}, Record: "ticket",
		Fields: []pact.Field{{Name: "comments", Type: pact.TypeComments}, {Name: "files", Type: pact.TypeAttachments}, {Name: "title", Type: pact.TypeText}},
	}
	bind := func(fields string) (*binding.Binding, int) {
		b, findings := binding.Load("b.yaml", []byte("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: desk}\npact: ops@1\nsystem: {name: desk, connector: memory}\nfields:\n  "+fields+"\n"), p)
		return b, len(findings)
	}
	for max, want := range map[string]int64{
		"": 100 << 20, ", max: 25 MiB": 25 << 20, ", max: 4096": 4096, ", max: 2GiB": 2 << 30, ", system_max: 5": 5, ", system_max: 5, max: 7": 7,
	} {
		b, findings := bind("files: {field: attachments" + max + "}")
		if findings > 0 || b.CollectionRules()[0].BytesMax() != want || b.CollectionRules()[0].Collection() != connectors.Attachments {
			t.Errorf("%q: %d findings, want a limit of %d", max, findings, want)
		}
	}
	for _, wrong := range []string{
		"files: {field: attachments, max: 0}", "files: {field: attachments, max: -1 MiB}", "files: {field: attachments, max: 25 MB}",
		"files: {field: attachments, max: 9999999 GiB}", "files: {field: attachments, send: 'it.body != \"\"'}", "comments: {field: comments, max: 5}",
		"title: {field: summary, max: 5}", "title: {field: summary, system_max: 5}",
	} {
		if _, findings := bind(wrong); findings == 0 {
			t.Errorf("%s: no finding", wrong)
		}
	}
	b, findings := bind(`files: {field: attachments, send: 'it.media.startsWith("image/") && it.bytes < 1000'}`)
	if findings > 0 {
		t.Fatal("the filter is refused")
	}
	for _, c := range []struct {
		file  connectors.Entry
		sends bool
	}{
		{connectors.Entry{Name: "a.png", Media: "image/png", Bytes: 999}, true},
		{connectors.Entry{Name: "a.png", Media: "image/png", Bytes: 1000}, false},
		{connectors.Entry{Name: "a.mp4", Media: "video/mp4"}, false},
		{connectors.Entry{Name: "a.png", Media: "image/png", Internal: true}, false},
	} {
		if sends, problem := b.CollectionRules()[0].Sends(c.file); sends != c.sends || problem != nil {
			t.Errorf("%+v: %t, %v", c.file, sends, problem)
		}
	}
}
