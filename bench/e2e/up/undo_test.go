//go:build servers

package up_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// undoer is an installation whose administrator takes changes back.
type undoer struct {
	*instance
	agents *rig.Agents // with those of its partners
}

// newUndoer starts Entente, and connects systems under the names of their connectors.
func newUndoer(t *testing.T, systems ...*day.Company) *undoer {
	t.Helper()
	in := start(t, rig.Binary(t), rig.Dir(t), "--site", "acme")
	for _, c := range systems {
		c.ConnectTo(t, in.Server)
	}
	u := &undoer{instance: in, agents: &rig.Agents{}}
	u.agents.APIs = append(u.agents.APIs, in.API())
	return u
}

func (u *undoer) settle() {
	u.t.Helper()
	u.agents.AwaitIdle(u.t)
}

// fromNow waits for the agents, and returns a selection of all future changes. Some systems have whole seconds.
func (u *undoer) fromNow() *adminv1.UndoEditsRequest {
	u.t.Helper()
	u.settle()
	at := time.Now().Truncate(time.Second).Add(time.Second)
	time.Sleep(time.Until(at) + time.Second)
	return &adminv1.UndoEditsRequest{Since: timestamppb.New(at)}
}

// undo waits for the agents, and performs an undo. Its preview must have the changes in want, in any order, each as FIELD or a kind,
// with the code if it is skipped. undo returns the selection that takes it back.
func (u *undoer) undo(req *adminv1.UndoEditsRequest, want ...string) *adminv1.UndoEditsRequest {
	u.t.Helper()
	u.settle()
	req = proto.CloneOf(req)
	for range 2 {
		resp, err := u.API().UndoEdits(u.t.Context(), req)
		must(u.t, err)
		got := resp.Unchanged
		for _, f := range resp.Fields {
			name := f.Field
			if name == "" {
				name = strings.TrimPrefix(f.Kind.String(), "KIND_")
			}
			got = append(got, strings.TrimSpace(name+" "+f.Code))
		}
		if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
			u.t.Fatalf("the undo has %q, want %q:\n%v", got, want, resp)
		}
		if req.Hash = resp.Hash; resp.State == adminv1.ChangeState_CHANGE_STATE_DONE {
			u.settle()
			return &adminv1.UndoEditsRequest{Undo: resp.Number}
		}
	}
	u.t.Fatal("the undo was not performed")
	return nil
}

func (u *undoer) wantInSync() {
	u.t.Helper()
	u.settle()
	u.CheckInSync()
	must(u.t, u.CheckInbox())
}

// ticket is a ticket as a user edits it.
type ticket struct {
	t   *testing.T
	c   *day.Company
	key connectors.Key
}

// newTicket creates a ticket, and returns it with its copy in another system.
func (u *undoer) newTicket(t *testing.T, from, to *day.Company, fields map[string]string) (original, copied ticket) {
	t.Helper()
	key, err := from.System.Create(t.Context(), fields)
	must(t, err)
	u.settle()
	awaitTitles(t, to, fields["title"])
	all, err := to.System.Tickets(t.Context())
	must(t, err)
	return ticket{t, from, key}, ticket{t, to, all[0].Key}
}

// set takes alternating fields and values, as want does.
func (k ticket) set(pairs ...string) {
	k.t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		must(k.t, k.c.System.Edit(k.t.Context(), k.key, map[string]string{pair[0]: pair[1]}))
	}
}

func (k ticket) want(pairs ...string) {
	k.t.Helper()
	rig.Eventually(k.t, "the ticket in "+k.c.Name, func() error {
		got, err := k.c.System.Fields(k.t.Context(), k.key)
		for pair := range slices.Chunk(pairs, 2) {
			if err == nil && got[pair[0]] != pair[1] {
				return fmt.Errorf("%s is %q, want %q", pair[0], got[pair[0]], pair[1])
			}
		}
		return err
	})
}

var undoForm = regexp.MustCompile(`(?s)<form method="post" action="/records/undo">.*?</form>`)

// undoInConsole chooses Undo beside the newest edit in a record's history that shows a text, and confirms. It returns the preview.
func (u *undoer) undoInConsole(number, text string) string {
	u.t.Helper()
	u.settle()
	page := u.get("/records/timeline?record=" + number)
	for _, form := range undoForm.FindAllString(page, -1) {
		if strings.Contains(form, text) {
			preview := u.submit("/records/undo", form)
			u.submit("/records/undo", preview)
			return preview
		}
	}
	u.t.Fatalf("no edit with %q can be undone:\n%s", text, page)
	return ""
}

// Zendesk only sends the subject.
func TestUndoRestoresTheSubjectOfAnEscalatedTicket(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false)
	u := newUndoer(t, desk, team)
	u.Entente("sync", "create", "zendesk", "jira:OPS", "--yes")
	request, issue := u.newTicket(t, desk, team, map[string]string{"title": "Printer", "labels": "escalate"})
	period := u.fromNow()
	request.set("title", "Slip")
	back := u.undo(period, "title")
	request.want("title", "Printer")
	issue.want("title", "Printer")
	u.undo(back, "title")
	request.want("title", "Slip")
	issue.want("title", "Slip")

	request.set("title", "Another slip")
	u.undoInConsole("OPS-1", "Another slip")
	request.want("title", "Slip")
	issue.want("title", "Slip")
	u.wantInSync()
}
