package editor

import (
	"context"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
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

// A draft of their own would let viewers read any field of any record with the agent's credentials.
func TestViewerPreviewsOnlySharedValues(t *testing.T) {
	saved := strings.Replace(document, "fields:", "match: it.title != 'unshared'\nfields:", 1)
	draft := strings.Replace(document, "title:   title", "title: salary", 1)
	for _, c := range []struct {
		title                   string
		viewer, restricted      bool
		wantTitle, wantUnmapped bool
	}{
		{title: "shared", wantUnmapped: true},
		{title: "shared", viewer: true, wantTitle: true},
		{title: "unshared", viewer: true},
		{title: "shared", viewer: true, restricted: true},
	} {
		f := newFixture(t)
		f.write("all.yaml", saved)
		f.system.Object = oneRecord{fixture: f, record: connectors.Record{
			Key: "1", Restricted: c.restricted, Fields: map[string]value.Value{"title": value.Text(c.title), "salary": value.Text("unmapped")},
		}}
		ctx := adminrpc.WithCaller(t.Context(), adminrpc.Caller{ReadOnly: c.viewer})
		resp, err := f.PreviewDraft(ctx, &adminv1.PreviewDraftRequest{System: "desk", Source: draft})
		if text := resp.String(); err != nil || strings.Contains(text, c.title) != c.wantTitle || strings.Contains(text, "unmapped") != c.wantUnmapped {
			t.Errorf("%+v: got %v, %v", c, resp, err)
		}
	}
}
