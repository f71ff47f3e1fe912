package agent

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestSystemAwaitsItsStart(t *testing.T) {
	t.Parallel()
	s := startSite(t, nil)
	await := func(system string) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.awaiting = system
	}
	await("wiki")
	s.systems["desk"].Create("ana", titled("printer"), time.Time{})
	s.systems["wiki"].Create("ana", titled("private"), time.Time{})
	s.save("desk", bindingOf("desk"))
	s.save("crm", bindingOf("crm"))
	s.reload("wiki", bindingOf("wiki"))
	s.activate(1, "")
	s.waitForValues("crm", "title", "printer")

	wantCode(t, "setup.unfinished")(s.ResumeSystems(t.Context(), &adminv1.ResumeSystemsRequest{Name: "wiki"}))
	resp, err := s.ResumeSystems(t.Context(), &adminv1.ResumeSystemsRequest{})
	if err != nil || len(resp.Pauses) != 1 || resp.Pauses[0].Reason != admin.ReasonAwaitStart {
		t.Fatalf("after resuming all systems: %v, %v", resp, err)
	}
	s.systems["desk"].Create("ana", titled("scanner"), time.Time{})
	s.waitForValues("crm", "title", "printer", "scanner")
	if got := s.values("wiki", "title"); !slices.Equal(got, []string{"private"}) {
		t.Fatalf("the waiting system has %q", got)
	}
	status, err := s.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if i := slices.IndexFunc(status.Systems, func(s *adminv1.SystemStatus) bool { return s.System == "wiki" }); status.Systems[i].LastPoll != nil || !status.Systems[i].Up {
		t.Errorf("the waiting system was polled, or counts as unreachable: %v", status.Systems[i])
	}

	await("")
	s.reload("wiki", bindingOf("wiki"))
	s.waitForValues("wiki", "title", "private", "scanner") // both desk and wiki had a record at first
	eventually(t, "the choice to be asked for", func() bool {
		_, err := s.ResolveItems(t.Context(), "initial_sync.existing", &adminv1.ResolveInboxItemRequest{Action: admin.Copy})
		return err == nil
	})
	s.waitForValues("wiki", "title", "printer", "private", "scanner")
	s.waitForValues("crm", "title", "printer", "private", "scanner")
}

func TestDraftThatDoesNotFitIsAcceptedWhileItAwaitsItsStart(t *testing.T) {
	t.Parallel()
	s := startSite(t, nil)
	s.activate(1, "")
	s.mu.Lock()
	s.awaiting = "wiki"
	s.mu.Unlock()
	if resp := s.reload("wiki", bindingOf("wiki", "unknown")); len(resp.Findings) > 0 || len(resp.Stopped) != 1 {
		t.Errorf("got %v, want a stopped system", resp)
	}
}
