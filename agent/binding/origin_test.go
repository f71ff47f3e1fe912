package binding_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

func TestSharesByIgnoresTheSpellingOfTheCondition(t *testing.T) {
	for match, want := range map[string]bool{
		`'"escalate" in it.labels'`: true, `"'escalate' in it.labels"`: true, `'"escalate-dev" in it.labels'`: false, `'!("escalate" in it.labels)'`: false,
	} {
		if got := neighborHeader(t, "from", "match: "+match).SharesBy("escalate"); got != want {
			t.Errorf("%s: got %v, want %v", match, got, want)
		}
	}
}

func neighborHeader(t *testing.T, pact, keys string) *binding.Header {
	t.Helper()
	src := "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: n}\nsystem: {name: n}\nfields: {a: a}\npact: " + pact + "\n" + keys
	h, findings := binding.LoadHeader("n.yaml", []byte(src), binding.Sources{})
	if h == nil {
		t.Fatal(findings)
	}
	return h
}

func TestPassesTo(t *testing.T) {
	for _, c := range []struct {
		from, to string
		want     bool
	}{
		{"", "", false},
		{"pass_to: [to]", "", true},
		{"", "pass_to: [from]", false},
		{"role: provider", "role: provider", false},
		{"role: provider", "role: desk", true},
		{"", "role: desk", true},
		{"role: desk", "role: provider", false},
		{"role: desk", "role: desk", false},
	} {
		if got := neighborHeader(t, "from", c.from).PassesTo(neighborHeader(t, "to", c.to)); got != c.want {
			t.Errorf("from %q to %q: got %t", c.from, c.to, got)
		}
	}
}

func TestSharingLabelsStayAtHome(t *testing.T) {
	neighbors := []binding.Neighbor{{Header: neighborHeader(t, "other", `match: '"initech" in it.labels || it.labels.exists(l, l.startsWith("share-")) || it.labels.exists(l, l.endsWith("@"))'`)}}
	for _, c := range []struct {
		keys, label string
		syncs       bool
	}{
		{"", "overdue", true},
		{"", "initech", false},
		{"", "Ini-Tech", false},
		{"", "overdue,initech", false},
		{"", "Share-hooli", false},
		{"", "timeshare", true},
		{"", "hooli@", false},
		{"pass_to: [other]\n", "initech", true},
	} {
		b, _ := loadTicket(t, intakeHeader+c.keys+"fields: {labels: labels}")
		b = binding.WithoutSharingLabels(b, neighbors)
		labels := value.List(value.Text(c.label))
		sent, _ := b.Get("labels", shadow.TupleFrom(map[string]value.Value{"labels": labels}))
		written, _ := b.Put("labels", labels, nil)
		if len(mapping.Texts(sent)) > 0 != c.syncs || len(mapping.Texts(written.Get("labels"))) > 0 != c.syncs {
			t.Errorf("%+v: sent %v, wrote %v", c, sent, written)
		}
	}
}

func TestDirectionCoversChangesWithoutARule(t *testing.T) {
	const rest = "on_delete: delete\nnotes: {links: true}\nfields: {title: title, comments: comments}"
	for _, c := range []struct {
		keys                string
		public              bool
		writes, sendsDelete bool
	}{
		{"", false, true, true},
		{"direction: send\n", false, false, true},
		{"direction: receive\n", false, true, false},
		{"", true, false, true},
		{"public: true\n", true, true, true},
	} {
		b, _ := loadTicket(t, intakeHeader+c.keys+rest)
		b = b.ForSystem(connectors.Schema{Public: c.public}, connectors.Capabilities{})
		for what, writes := range map[string]bool{
			"fields": b.Receives("title"), "comments": b.Collections()[0].Receives(), "deletes": b.OnDelete().Delete, "notes": b.Notes().Links,
		} {
			if writes != c.writes {
				t.Errorf("%+v: writes %s: %t", c, what, writes)
			}
		}
		if b.SendsDeletes() != c.sendsDelete {
			t.Errorf("%+v: sends deletes: %t", c, b.SendsDeletes())
		}
	}
}
