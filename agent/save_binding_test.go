package agent

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestFileAndRunningBindingStayTheSame(t *testing.T) {
	t.Chdir(t.TempDir()) // the site names its files without a directory
	const file = "desk.yaml"
	first, second := bindingOf("desk")+"# a comment\n", bindingOf("desk", "description")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s := startSite(t, func(c *Config) { c.File = filepath.Join(c.Dir, "agent.yaml") })
	want := func(number uint32, running, stored string) {
		t.Helper()
		versions, err := s.Bindings(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		last := versions[len(versions)-1]
		if content, err := os.ReadFile(file); last.Number != number || last.Source != running || string(content) != stored {
			t.Fatalf("got %v and the file %q (%v), want version %d with %q and the file %q", last, content, err, number, running, stored)
		}
	}
	s.activate(1, otherField)
	write(first)
	s.reload("desk", first)

	s.runPlan(&adminv1.StartPlanRequest{File: "copy.yaml", Source: second, Apply: true}, adminv1.Scan_STATE_APPLIED)
	want(2, second, second)
	s.activate(2, otherField) // builds another agent without loading the files
	want(2, second, second)
	s.reload("desk", second)
	want(2, second, second)

	unloaded := second + "# not loaded\n"
	write(unloaded)
	rollback := &adminv1.StartPlanRequest{System: "desk", Version: 1, Apply: true}
	if p := s.runPlan(rollback, adminv1.Scan_STATE_FAILED); !strings.Contains(p.ErrorMessage, adminrpc.CodeStale) {
		t.Errorf("got %q, want a refusal to overwrite the file", p.ErrorMessage)
	}
	draft := &adminv1.StartPlanRequest{System: "desk", Source: first, FileHash: bindingfile.Hash([]byte(second)), Apply: true}
	if _, err := s.StartPlan(t.Context(), draft); err == nil {
		t.Error("planned a draft of an earlier file")
	}
	if _, err := s.SaveDraft(t.Context(), &adminv1.SaveDraftRequest{System: "desk", Source: first, FileHash: bindingfile.Hash([]byte(unloaded))}); err == nil {
		t.Error("saved the draft of a running system without a plan")
	}
	want(2, second, unloaded)

	write(second)
	s.runPlan(rollback, adminv1.Scan_STATE_APPLIED)
	want(3, first, first)
}
