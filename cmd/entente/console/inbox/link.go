package inbox

import (
	"cmp"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// linkChoices returns the ways to resolve a hold by choosing the record to link.
func linkChoices(h *adminv1.Hold) []choice {
	link := choice{"Link an existing record", web.URL("/inbox/link", "action", "link", "system", h.System, "record", h.Record)}
	rival := cmp.Or(h.RivalNumber, h.RivalKey)
	switch {
	case h.RivalKey != "" && h.Outgoing:
		return []choice{{
			"Sync this one instead of " + rival,
			web.URL("/inbox/link", "action", "unlink", "system", h.System, "record", h.System+":"+h.RivalKey, "name", rival, "then", h.Key),
		}}
	case h.RivalKey != "":
		return []choice{{
			"Merge with " + rival,
			web.URL("/inbox/link", "action", "merge", "system", h.System, "record", h.Record, "name", rival, "other", h.System+":"+h.RivalKey),
		}, link}
	case h.Code == "key.out_of_scope", h.Code == "link.uncertain",
		!h.Outgoing && h.Field == "" && h.Key == "" && (h.Code == "create.refused" || h.Code == "link.unreadable" || h.Code == "record.replaced"):
		return []choice{link}
	}
	return nil
}

type linkData struct {
	Action, Explanation string
	// Preview is nil until the request is complete and valid.
	Preview *adminv1.ChangeLinkResponse
}

func linkRequest(r *web.Request) (*adminv1.ChangeLinkRequest, error) {
	action, ok := map[string]adminv1.LinkAction{
		"link": adminv1.LinkAction_LINK_ACTION_LINK, "unlink": adminv1.LinkAction_LINK_ACTION_UNLINK, "merge": adminv1.LinkAction_LINK_ACTION_MERGE,
	}[r.Query("action")]
	if !ok {
		return nil, adminrpc.Invalidf("the address is incomplete").WithHint("start again from the inbox")
	}
	return &adminv1.ChangeLinkRequest{Action: action, System: r.Query("system"), Record: r.Query("record"), Other: r.Query("other")}, nil
}

// showLink previews a link, an unlink or a merge.
func (p *pages) showLink(r *web.Request) (web.Response, error) {
	req, err := linkRequest(r)
	if err != nil {
		return nil, err
	}
	name, isLink := r.Get("name"), req.Action == adminv1.LinkAction_LINK_ACTION_LINK
	data := linkData{Action: "Link", Explanation: "Choose the record in " + req.System + " that is the same as the shared record. The two then sync."}
	switch req.Action {
	case adminv1.LinkAction_LINK_ACTION_UNLINK:
		data.Action, data.Explanation = "Unlink", name+" stays in "+req.System+" but stops syncing. In the next step you link the other record in its place."
	case adminv1.LinkAction_LINK_ACTION_MERGE:
		data.Action, data.Explanation = "Merge", "The partner's record and "+name+" become one shared record, which takes the newer value of each field."
	}
	if !isLink || req.Other != "" {
		if data.Preview, err = p.api.ChangeLink(r.Ctx, req); err != nil && isLink {
			r.Fail("other", web.ErrorText(err))
		} else {
			r.SetError(err)
		}
	}
	return p.views.Page("link.html", data.Action+" "+cmp.Or(name, "a record"), data).WithForm(r.Form), nil
}

// link carries out a previewed change. After an unlink, it continues with the link of the record "then".
func (p *pages) link(r *web.Request) (web.Response, error) {
	req, err := linkRequest(r)
	if err != nil {
		return nil, err
	}
	req.Hash = r.Get("hash")
	resp, err := p.api.ChangeLink(r.Ctx, req)
	switch then := r.Query("then"); {
	case err != nil:
		return web.RedirectError(submitted(r), err), nil
	case resp.State != adminv1.ChangeState_CHANGE_STATE_DONE && !resp.AlreadyDone:
		return web.RedirectWith(submitted(r), web.ToneWarn, "The records have changed since the preview, so nothing was done. Check the new preview."), nil
	case then != "":
		next := web.URL("/inbox/link", "action", "link", "system", req.System, "record", resp.Record, "other", then)
		return web.Redirect(next, "Unlinked the first record. Now link the other one."), nil
	}
	return web.Redirect(inboxPath, "The records are linked, and sync from now on."), nil
}
