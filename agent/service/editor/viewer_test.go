package editor

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// oneRecord is a system with a single record.
type oneRecord struct {
	*fixture
	connectors.Source
	record connectors.Record
}

func (o oneRecord) Scan(context.Context, connectors.Query) (connectors.Page, error) {
	return connectors.Page{Items: []connectors.Item{{Key: o.record.Key}}}, nil
}

func (o oneRecord) Read(context.Context, []connectors.Key, connectors.Selection) []connectors.ReadResult {
	return []connectors.ReadResult{{Record: o.record}}
}

// addShadow links the record with the key "1", and applies triggers to its state.
func (f *fixture) addShadow(triggers ...shadow.Trigger) {
	sh := &shadow.Record{ID: crdt.RecordID{1}, Key: "1"}
	for _, trigger := range triggers {
		if err := sh.Apply(trigger); err != nil {
			f.t.Fatal(err)
		}
	}
	if err := f.env.Store.Update(func(tx store.Tx) error { return localfeed.PutShadow(tx, "desk", sh) }); err != nil {
		f.t.Fatal(err)
	}
}

// activate makes source the binding that the agent has loaded.
func (f *fixture) activate(source string) {
	f.write("all.yaml", source)
	file, err := f.OpenFile("desk")
	if err != nil {
		f.t.Fatal(err)
	}
	f.system.Header, _ = file.Header()
}

// A draft of their own would let viewers read any field of any record with the agent's credentials.
func TestViewerPreviewsOnlySharedValues(t *testing.T) {
	active := strings.Replace(document, "fields:", "match: it.title != 'unshared'\nfields:\n  status: {field: state, direction: receive, map: {open: Open, closed: Closed}}", 1)
	draft := strings.Replace(document, "title:   title", "title: salary", 1)
	for _, c := range []struct {
		title                                string
		viewer, restricted, unlinked, paused bool
		wantTitle, wantUnmapped              bool
	}{
		{title: "shared", unlinked: true, wantUnmapped: true},
		{title: "shared", viewer: true, wantTitle: true},
		{title: "unshared", viewer: true},
		{title: "shared", viewer: true, restricted: true},
		{title: "shared", viewer: true, unlinked: true},
		{title: "shared", viewer: true, paused: true},
	} {
		f := newFixture(t)
		status, _ := f.system.Pact.Field("status")
		status.Writers = []crdt.Site{"globex"}
		f.activate(active)
		f.write("all.yaml", draft) // which the agent has not loaded
		if c.paused {
			f.addShadow(shadow.OnLeftScope)
		} else if !c.unlinked {
			f.addShadow()
		}
		f.system.Object = oneRecord{fixture: f, record: connectors.Record{
			Key: "1", Restricted: c.restricted,
			Fields: map[string]value.Value{"title": value.Text(c.title), "salary": value.Text("unmapped"), "state": value.Text("Closed")},
		}}
		ctx := adminrpc.WithCaller(t.Context(), adminrpc.Caller{ReadOnly: c.viewer})
		for _, name := range []string{"", "1"} {
			resp, err := f.previewOf(ctx, draft, name)
			text := resp.String()
			if err != nil || strings.Contains(text, c.title) != c.wantTitle || strings.Contains(text, "unmapped") != c.wantUnmapped || strings.Contains(text, "Closed") {
				t.Errorf("%+v: got %v, %v", c, resp, err)
			}
			if c.viewer && (c.unlinked || c.paused) && (len(resp.GetExamples()) > 0 || resp.GetRecord() != name) {
				t.Errorf("%+v: the response lists a record that is not shared: %v", c, resp)
			}
		}
	}
}

func TestPreviewReportsWhatKeepsARecordOut(t *testing.T) {
	updated := time.Unix(1000, 0)
	manual := func(f *fixture) { f.activate(strings.Replace(document, "fields:", "manual: true\nfields:", 1)) }
	for want, prepare := range map[adminv1.RecordPreview_Sharing]func(*fixture){
		adminv1.RecordPreview_SHARING_UNSPECIFIED:     func(f *fixture) { f.system.BackfillBefore = updated },
		adminv1.RecordPreview_SHARING_AWAITS_BACKFILL: func(f *fixture) { f.system.BackfillBefore = updated.Add(time.Hour) },
		adminv1.RecordPreview_SHARING_AWAITS_REQUEST:  manual,
		adminv1.RecordPreview_SHARING_SHARED:          func(f *fixture) { manual(f); f.addShadow() },
		adminv1.RecordPreview_SHARING_ENDED:           func(f *fixture) { f.addShadow(shadow.OnRemoteDelete) },
	} {
		f := newFixture(t)
		f.system.Object = oneRecord{fixture: f, record: connectors.Record{Key: "1", Updated: updated}}
		prepare(f)
		resp, err := f.previewOf(t.Context(), f.edit(nil).Source, "")
		if err != nil || resp.Sharing != want {
			t.Errorf("got %v, %v, want %v", resp.GetSharing(), err, want)
		}
	}
}

func TestEditDraftLimitsItsWork(t *testing.T) {
	f := newFixture(t)
	source := document + "# " + strings.Repeat("x", 500_000) + "\n"
	edit := &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_ACCEPT_SUGGESTION, Field: "status"}
	req := &adminv1.EditDraftRequest{System: "desk", Source: &source, Edits: slices.Repeat([]*adminv1.DraftEdit{edit}, 20)}
	if _, err := f.EditDraft(t.Context(), req); adminrpc.CodeOf(err) != adminrpc.CodeInvalid {
		t.Errorf("many edits of a large draft: %v", err)
	}

	req.Source, req.Edits = new(document+"# draft\n"), req.Edits[:1]
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := f.EditDraft(canceled, req); !errors.Is(err, context.Canceled) {
		t.Errorf("a canceled request: %v", err)
	}
	resp, err := f.EditDraft(adminrpc.WithCaller(t.Context(), adminrpc.Caller{ReadOnly: true}), req)
	if err != nil || resp.Source != resp.FileSource {
		t.Errorf("a viewer got the draft %q and error %v, want the file's text", resp.GetSource(), err)
	}
}

func TestPreviewOfAReceivedRecordThatDoesNotMatch(t *testing.T) {
	for _, received := range []bool{true, false} {
		f := newFixture(t)
		f.activate(strings.Replace(document, "fields:", "match: 'false'\nfields:", 1))
		f.system.Object = oneRecord{fixture: f, record: connectors.Record{Key: "1"}}
		sh := &shadow.Record{ID: crdt.RecordID{1}, Key: "1", Exempt: received}
		if err := f.env.Store.Update(func(tx store.Tx) error { return localfeed.PutShadow(tx, "desk", sh) }); err != nil {
			t.Fatal(err)
		}
		resp, err := f.previewOf(t.Context(), f.edit(nil).Source, "")
		if err != nil || resp.Matches != received {
			t.Errorf("received: %t: got %v, %v", received, resp, err)
		}
	}
}
