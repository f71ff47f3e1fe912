package bindingfile

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/crdt/pact"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newChange returns a change that edits, creates and deletes a file.
func newChange(t *testing.T) (Log, *Change) {
	l := Log{AgentFile: filepath.Join(t.TempDir(), "agent.yaml"), Dir: t.TempDir()}
	c := &Change{Files: []Replacement{{"agent.yaml", []byte("a: 1\n"), []byte("a: 2\n")}, {"bindings/new.yaml", nil, []byte("b: 1\n")}, {"old.yaml", []byte("c: 1\n"), nil}}}
	for _, r := range c.Files {
		must(0, write(l.resolve(r.Path), r.Old))
	}
	return l, c
}

func wantFiles(t *testing.T, l Log, c *Change, changed bool) {
	t.Helper()
	for _, r := range c.Files {
		want := map[bool][]byte{false: r.Old, true: r.New}[changed]
		if got, _ := os.ReadFile(l.resolve(r.Path)); !bytes.Equal(got, want) {
			t.Errorf("%s has %q, want %q", r.Path, got, want)
		}
	}
}

func TestInterruptedChangeIsFinishedOrUndone(t *testing.T) {
	for written := range 4 {
		for _, undo := range []bool{false, true} {
			l, c := newChange(t)
			must(0, l.Save(c))
			for _, r := range c.Files[:written] {
				must(0, write(l.resolve(r.Path), r.New))
			}
			if undo {
				must(0, l.SaveInverse(c))
			}
			must(l.WriteDue(nil))
			wantFiles(t, l, c, !undo)
		}
	}
}

func TestChangeWaitsForExactlyItsVersion(t *testing.T) {
	version := func(n uint32, extras ...string) []*pact.Pact {
		_, p, err := builtin.PactWith(builtin.Ticket, extras, "ops", "acme")
		must(0, err)
		p.Version = n
		return []*pact.Pact{p}
	}
	for agreed, changed := range map[string]bool{"type": true, "links": false} {
		l, c := newChange(t)
		c.Terms = version(2, "type")[0].Encode()
		must(0, l.Save(c))
		must(l.WriteDue(version(1)))
		wantFiles(t, l, c, false)
		must(l.WriteDue(version(2, agreed)))
		if wantFiles(t, l, c, changed); len(must(l.Waiting(c.Terms))) > 0 {
			t.Error("the change still waits")
		}
	}
}

func TestMergeKeepsLaterEdits(t *testing.T) {
	const first = "metadata: {name: one}\nfields: {a: a}\n---\nmetadata: {name: two}\nfields:\n"
	for _, c := range []struct{ name, old, next, now, want string }{
		{"adjacent rules", "  a: a\n", "  a: a\n  b: b\n", "  a: x # why\n", "  a: x # why\n  b: b\n"},
		{"one table", "  a: {map: {p: 1}}\n", "  a: {map: {p: 1, 'q: r': 2}}\n", "  a: {map: {p: 3}}\n", "  a: {map: {p: 3, \"q: r\": 2}}\n"},
		{"a block", "  a: a\n", "  a: a\n  b:\n    map:\n      p: 1\n", "  a: x\n", "  a: x\n  b:\n    map:\n      p: 1\n"},
		{"a removal", "  a: a\n  b: b\n", "  a: a\n", "  a: x\n  b: b\n", "  a: x\n"},
		{"a later choice of the field", "  a: a\n", "  a: {field: a, direction: send}\n", "  a: x\n", "  a: {field: x, direction: send}\n"},
		{"a later direction", "  a: a\n", "  a: x\n", "  a: {field: a, direction: receive}\n", "  a: {field: x, direction: receive}\n"},
		{"a later removal", "  a: a\n  b: b\n", "  a: a\n  b: x\n", "  a: a\n", "  a: a\n"},
	} {
		if got := must(mergeFile([]byte(first+c.old), []byte(first+c.next), []byte(first+c.now))); string(got) != first+c.want {
			t.Errorf("%s: got\n%s", c.name, got)
		}
	}
}

// The agent must be able to load its files after a crash, so its own must not list one that is not restored yet.
func TestChangeIsUndoneBackward(t *testing.T) {
	l, c := newChange(t)
	must(0, l.SaveInverse(c))
	if last := must(l.Due(nil))[0].Files[2].Path; last != "agent.yaml" {
		t.Errorf("%s is restored last", last)
	}
}
