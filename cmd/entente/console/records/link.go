package records

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// linkPreview is a change of a link that waits for confirmation.
type linkPreview struct {
	*adminv1.ChangeLinkResponse
	Shared *adminv1.SharedRecord
	// Local is the number of the local record.
	Local string
	Stale bool
}

// linkPage asks for the two records to link. A parameter "record" is the ID of the shared one.
func (p *pages) linkPage(r *web.Request) (web.Response, error) {
	var shared *adminv1.SharedRecord
	if id := r.Get("record"); id != "" {
		resp, err := p.api.ExplainRecord(r.Ctx, &adminv1.ExplainRecordRequest{Pact: r.Get("pact"), Record: id})
		if err != nil {
			return nil, err
		}
		shared = resp.Record
	}
	return p.views.Page("link.html", "Link records", shared).WithForm(r.Form), nil
}

// link shows the form. A POST previews a link, and makes it if the form has the preview's hash.
func (p *pages) link(r *web.Request) (web.Response, error) {
	if !r.Posted {
		return p.linkPage(r)
	}
	local := r.Required("local")
	shared, err := p.findShared(r)
	if err != nil {
		return nil, err
	}
	if !r.Valid() {
		return p.linkPage(r)
	}
	resp, err := p.api.ChangeLink(r.Ctx, &adminv1.ChangeLinkRequest{
		Action: adminv1.LinkAction_LINK_ACTION_LINK, Pact: shared.Pact, Record: shared.Record, System: r.Get("system"), Other: local,
		Hash: r.Get("hash"), Reason: r.Get("reason"),
	})
	switch {
	case adminrpc.CodeOf(err) == "link.unknown_local":
		r.Fail("local", "the synced part of "+web.Names(r.Ctx).System(r.Get("system"))+" has no record with this number")
	case err != nil:
		r.SetError(err)
	case resp.AlreadyDone || resp.State == adminv1.ChangeState_CHANGE_STATE_DONE:
		return web.Redirect(display.RecordPath(shared.Pact, shared.Record), describeLink(r, cmp.Or(display.Number(cmp.Or(shared.Copies...)), display.RecordTitle(shared)), local, resp)), nil
	default:
		preview := linkPreview{resp, shared, local, resp.State == adminv1.ChangeState_CHANGE_STATE_STALE}
		return p.views.Page("link_preview.html", "Link "+local+"?", preview).WithForm(r.Form), nil
	}
	return p.linkPage(r)
}

// describeLink returns the message after a record was linked to other, or unlinked if that is empty.
func describeLink(r *web.Request, record, other string, resp *adminv1.ChangeLinkResponse) string {
	resp.System = web.Names(r.Ctx).System(resp.System)
	return web.Sentence(display.LinkSummary(&adminv1.ChangeLinkRequest{Record: record, Other: other}, resp))
}

// findShared returns the shared record of a link form. It marks the form unless there is exactly one.
func (p *pages) findShared(r *web.Request) (*adminv1.SharedRecord, error) {
	name := r.Get("record")
	if name == "" {
		if name = r.Required("shared"); name == "" {
			return nil, nil
		}
	}
	list, err := p.api.ListRecords(r.Ctx, &adminv1.ListRecordsRequest{Query: name, Pact: r.Get("pact")})
	if err != nil {
		return nil, err
	}
	// A mistyped number must not link the record that happens to have it in its title.
	list.Records = slices.DeleteFunc(list.Records, func(r *adminv1.SharedRecord) bool { return isFoundByTitle(r, name) })
	switch {
	case len(list.Records) == 0:
		r.Fail("shared", "no shared record has this number")
	case len(list.Records) > 1:
		r.Fail("shared", "several shared records have this number; search for it under “Find a ticket or record”, open the right one, and link it there")
	default:
		return list.Records[0], nil
	}
	return nil, nil
}

// isFoundByTitle reports whether a search may have found a record only because of words in its title.
func isFoundByTitle(r *adminv1.SharedRecord, query string) bool {
	names := func(name string) bool {
		return strings.EqualFold(strings.TrimPrefix(name, "#"), strings.TrimPrefix(query, "#"))
	}
	lacks := func(word string) bool { return !strings.Contains(strings.ToLower(r.Title), word) }
	return !slices.ContainsFunc(strings.Fields(strings.ToLower(query)), lacks) && r.Title != query && // a natural key is the whole title
		!slices.ContainsFunc(r.Copies, func(c *adminv1.SystemCopy) bool { return names(c.Number) || names(c.Key) })
}

// unlink previews the removal of a link, and removes it if the form has the preview's hash. With the
// field "relink", it then asks for another local record.
func (p *pages) unlink(r *web.Request) (web.Response, error) {
	pact, id, system := r.Get("pact"), r.Get("record"), r.Get("system")
	record, err := p.api.ExplainRecord(r.Ctx, &adminv1.ExplainRecordRequest{Pact: pact, Record: id})
	if err != nil {
		return nil, err
	}
	req := &adminv1.ChangeLinkRequest{
		Action: adminv1.LinkAction_LINK_ACTION_UNLINK, Pact: pact, Record: id, System: system, Hash: r.Get("hash"), Reason: r.Get("reason"),
	}
	local := ""
	for _, c := range record.Record.Copies {
		if display.IsLocal(c) && c.System == system {
			local = c.Number
		}
	}
	// The hash of an unlink does not cover the local record, which may have been replaced since the preview.
	stale := req.Hash != "" && r.Get("local") != local
	if stale {
		req.Hash = ""
	}
	resp, err := p.api.ChangeLink(r.Ctx, req)
	if err != nil {
		return web.RedirectError(display.RecordPath(pact, id), err), nil
	}
	if resp.State != adminv1.ChangeState_CHANGE_STATE_DONE {
		preview := linkPreview{resp, record.Record, local, stale || resp.State == adminv1.ChangeState_CHANGE_STATE_STALE}
		return p.views.Page("unlink.html", "Unlink "+local+"?", preview).WithForm(r.Form), nil
	}
	next := display.RecordPath(pact, id)
	if r.Get("relink") != "" {
		next = web.URL("/records/link", "record", id, "pact", pact, "system", system)
	}
	return web.Redirect(next, describeLink(r, cmp.Or(local, id), "", resp)), nil
}
