package service

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// The examples of a plan have values that only its candidate would share.
func TestViewerGetsPlansWithoutExamples(t *testing.T) {
	examples := []*adminv1.PlanExample{{To: &adminv1.FieldValue{Text: "unshared"}}}
	r := &planRun{report: &adminv1.Scan{Outcome: &adminv1.PlanOutcome{Effects: []*adminv1.PlanEffect{{Count: 1, Examples: examples}}}}}
	s := &BindingService{Env: &Env{AuditLog: audit.New(t.TempDir(), slog.New(slog.DiscardHandler), time.Now)}, runs: map[string]*planRun{"desk": r}}
	for _, viewer := range []bool{true, false} {
		plan := withoutExamples(r.report) // as it is stored
		plan.System, plan.Id = "desk", scanID("desk", r.id)
		s.addExamples(adminrpc.WithCaller(t.Context(), adminrpc.Caller{ReadOnly: viewer}), plan)
		if strings.Contains(plan.String(), "unshared") == viewer || plan.Outcome.Effects[0].Count != 1 {
			t.Errorf("viewer %t gets %v", viewer, plan)
		}
	}
}
