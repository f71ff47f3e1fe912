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
	s := &BindingService{env: &Env{AuditLog: audit.New(t.TempDir(), slog.New(slog.DiscardHandler), time.Now)}, runs: []*run{{plan: &adminv1.Plan{Id: "a", Outcome: &adminv1.PlanOutcome{
		Effects: []*adminv1.PlanEffect{{Count: 1, Examples: examples}},
	}}}, {sequence: 1, plan: &adminv1.Plan{Id: "running"}}}}
	for _, viewer := range []bool{true, false} {
		ctx := adminrpc.WithCaller(t.Context(), adminrpc.Caller{ReadOnly: viewer})
		one, err := s.GetPlan(ctx, &adminv1.GetPlanRequest{Id: "a"})
		if err != nil || strings.Contains(one.String(), "unshared") == viewer || one.Plan.Outcome.Effects[0].Count != 1 {
			t.Errorf("viewer %t: GetPlan = %v, %v", viewer, one, err)
		}
		if all, err := s.ListPlans(ctx, &adminv1.ListPlansRequest{}); err != nil || strings.Contains(all.String(), "unshared") == viewer {
			t.Errorf("viewer %t: ListPlans = %v, %v", viewer, all, err)
		}
	}
}
