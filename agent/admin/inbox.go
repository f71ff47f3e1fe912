package admin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// Error codes of InboxService.
const (
	CodeNoItem      = "inbox.unknown"
	CodeItemChanged = "inbox.changed"
)

// The values of adminv1.InboxAction.
const (
	Retry       = adminv1.InboxAction_INBOX_ACTION_RETRY
	Skip        = adminv1.InboxAction_INBOX_ACTION_SKIP
	Acknowledge = adminv1.InboxAction_INBOX_ACTION_ACKNOWLEDGE
	Pair        = adminv1.InboxAction_INBOX_ACTION_PAIR
	Approve     = adminv1.InboxAction_INBOX_ACTION_APPROVE
	Always      = adminv1.InboxAction_INBOX_ACTION_ALWAYS
	Reject      = adminv1.InboxAction_INBOX_ACTION_REJECT
	Keep        = adminv1.InboxAction_INBOX_ACTION_KEEP
	Restore     = adminv1.InboxAction_INBOX_ACTION_RESTORE
	Mine        = adminv1.InboxAction_INBOX_ACTION_MINE
	Theirs      = adminv1.InboxAction_INBOX_ACTION_THEIRS
	Both        = adminv1.InboxAction_INBOX_ACTION_BOTH
	Copy        = adminv1.InboxAction_INBOX_ACTION_COPY
	Match       = adminv1.InboxAction_INBOX_ACTION_MATCH
	Link        = adminv1.InboxAction_INBOX_ACTION_LINK
	Merge       = adminv1.InboxAction_INBOX_ACTION_MERGE
	Replace     = adminv1.InboxAction_INBOX_ACTION_REPLACE
	Secret      = adminv1.InboxAction_INBOX_ACTION_SECRET
	Repair      = adminv1.InboxAction_INBOX_ACTION_REPAIR
	Dismiss     = adminv1.InboxAction_INBOX_ACTION_DISMISS
)

const actionPrefix = "INBOX_ACTION_"

// ActionName returns the name of an action in commands and forms, such as "retry".
func ActionName(a adminv1.InboxAction) string {
	return strings.ToLower(strings.TrimPrefix(a.String(), actionPrefix))
}

// ParseAction is the inverse of [ActionName]. It returns 0 for an unknown name.
func ParseAction(name string) adminv1.InboxAction {
	return adminv1.InboxAction(adminv1.InboxAction_value[actionPrefix+strings.ToUpper(name)])
}

// ItemID returns the ID of the inbox item that parts identify. An item of holds has their cause as its ID instead.
func ItemID(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:4])
}

// BrakeItemID returns the ID of the inbox item of a system's brake. A restore affects all tables of a database, so that
// is one item for the connection.
func BrakeItemID(kind model.BrakeKind, system, connection string) string {
	if kind == model.BrakeRestored {
		return ItemID(kind.Code(), connection)
	}
	return ItemID(kind.Code(), system)
}

// ShowItem returns the Problem.Command of a problem that stands for the records of an inbox item.
func ShowItem(id string) []string { return []string{"inbox", "show", id} }

// ItemIDOf returns the ID of the inbox item for a problem. Open conflicts have an item for each field instead.
func ItemIDOf(p *adminv1.Problem) string {
	if len(p.Command) == 3 && slices.Equal(p.Command, ShowItem(p.Command[2])) {
		return p.Command[2]
	}
	return ItemID(p.Code, p.Subject, p.Instance)
}

// IsInInbox reports whether the inbox lists a problem. A pause and an unfinished setup are states that a person has chosen.
func IsInInbox(p *adminv1.Problem) bool {
	return p.Dismissible || p.Severity >= problem.Warning && p.Code != CodeSystemPaused && p.Code != CodeSetupUnfinished
}

// IsToDo reports whether an item is a thing to do at some time. The inbox lists it, but it counts as no fault.
func IsToDo(item *adminv1.InboxItem) bool {
	return item.Severity == adminv1.InboxItem_SEVERITY_NONE && slices.Contains(item.Actions, Dismiss)
}

// ProblemItem returns a problem in the form of an inbox item, with only the facts that the problem itself has.
func ProblemItem(p *adminv1.Problem) *adminv1.InboxItem {
	item := &adminv1.InboxItem{
		Id: ItemIDOf(p), Kind: adminv1.InboxItem_KIND_PROBLEM, Severity: adminv1.InboxItem_SEVERITY_NONE, Code: p.Code, Pacts: p.Pacts, Since: p.Since,
		Records: p.Count, Changes: p.Count, Subject: p.Subject, Instance: p.Instance, Message: p.Message, Remedy: p.Remedy, Command: p.Command,
		Cause: p.Cause, Step: p.Step,
	}
	if p.Dismissible {
		item.Actions = []adminv1.InboxAction{Dismiss}
	}
	switch p.Severity {
	case problem.Critical:
		item.Severity = adminv1.InboxItem_SEVERITY_STOPPED
	case problem.Warning:
		item.Severity = adminv1.InboxItem_SEVERITY_ACT
	}
	return item
}

// Inbox returns the items that need a person, without the things to do; see [IsToDo].
func (a *API) Inbox(ctx context.Context) ([]*adminv1.InboxItem, error) {
	resp, err := a.ListInbox(ctx, &adminv1.ListInboxRequest{})
	return lists.Without(resp.GetItems(), IsToDo), err
}

// FindItems returns the items that have name as their ID or as their code. all is as in adminv1.ListInboxRequest.
// It fails with [CodeNoItem] if there are none.
func (a *API) FindItems(ctx context.Context, name string, all bool) ([]*adminv1.InboxItem, error) {
	if !strings.Contains(name, ".") {
		resp, err := a.GetInboxItem(ctx, &adminv1.GetInboxItemRequest{Id: name, All: all, PageSize: 1, Offline: true})
		if err != nil {
			return nil, err
		}
		return []*adminv1.InboxItem{resp.Item}, nil
	}
	resp, err := a.ListInbox(ctx, &adminv1.ListInboxRequest{All: all})
	if err != nil {
		return nil, err
	}
	found := lists.FilterBy(resp.Items, (*adminv1.InboxItem).GetCode, name)
	if len(found) == 0 {
		return nil, NoItemError(name)
	}
	return found, nil
}

// ResolveItems repeats req for each of the items that [API.FindItems] returns for name, and sums the responses. It
// ignores req.Id, and the items that have none of req.Records unless all lack them.
func (a *API) ResolveItems(ctx context.Context, name string, req *adminv1.ResolveInboxItemRequest) (*adminv1.ResolveInboxItemResponse, error) {
	items, err := a.FindItems(ctx, name, req.All || len(req.Records) > 0)
	if err != nil {
		return nil, err
	}
	total, missed := &adminv1.ResolveInboxItemResponse{}, 0
	for _, item := range items {
		one := proto.CloneOf(req)
		one.Id = item.Id
		resp, err := a.ResolveInboxItem(ctx, one)
		if adminrpc.CodeOf(err) == CodeNoItem {
			if missed++; missed < len(items) {
				continue
			}
		}
		if err != nil {
			return nil, err
		}
		total.Resolved, total.Refused, total.Preview = total.Resolved+resp.Resolved, total.Refused+resp.Refused, resp.Preview
	}
	return total, nil
}

// NoItemError returns the error for an ID or a code that no item of the inbox has.
func NoItemError(name string) error {
	return adminrpc.NotFoundf(CodeNoItem, "the inbox has no item %q; it may have been resolved already", name).WithCommand("entente inbox --all")
}

// ActionError returns the error for an action that an item does not offer.
func ActionError(item *adminv1.InboxItem, action adminv1.InboxAction) error {
	return adminrpc.Invalidf("the action %s is not possible here", ActionName(action)).WithHint("choose one of the item's actions").WithCommand("entente inbox show %s", item.Id)
}

// FixHandler serves ResolveInboxItem for a process whose admin API is next. It carries out the actions that save a file,
// and passes the others on. A saved file replaces the agent, which first waits for its requests to end, so no service
// of the agent itself can save one.
func FixHandler(next http.Handler) (string, http.Handler) {
	const procedure = adminv1.InboxServiceResolveInboxItemProcedure
	api := Bind(adminrpc.NewLocalClient(next))
	resolve := func(ctx context.Context, req *adminv1.ResolveInboxItemRequest) (*adminv1.ResolveInboxItemResponse, error) {
		fix := fixes[req.Action]
		if fix == nil {
			return api.ResolveInboxItem(ctx, req)
		}
		current, err := api.GetInboxItem(ctx, &adminv1.GetInboxItemRequest{Id: req.Id, All: req.All, PageSize: 1, Offline: true})
		if err != nil {
			return nil, err
		}
		if !slices.Contains(current.Item.Actions, req.Action) {
			return nil, ActionError(current.Item, req.Action)
		}
		return fix(ctx, api, current.Item, req)
	}
	return adminrpc.NoTimeout(procedure, connect.NewUnaryHandlerSimple(procedure, resolve, adminrpc.HandlerOptions()))
}

var fixes = map[adminv1.InboxAction]func(context.Context, *API, *adminv1.InboxItem, *adminv1.ResolveInboxItemRequest) (*adminv1.ResolveInboxItemResponse, error){
	Pair: pairValues, Always: approveAlways, Secret: saveSecret,
}

func pairValues(ctx context.Context, api *API, item *adminv1.InboxItem, req *adminv1.ResolveInboxItemRequest) (*adminv1.ResolveInboxItemResponse, error) {
	if len(req.Pairs) == 0 {
		return nil, adminrpc.Invalidf("choose a counterpart for at least one value")
	}
	var edits []*adminv1.DraftEdit
	for _, key := range lists.SortedKeys(req.Pairs) {
		one := AddValue(item.System.Name, item.Field.Name, item.Outgoing, key, req.Pairs[key])
		edits = append(edits, one.Bindings[0].Edits...)
	}
	return saveAndRetry(ctx, api, item, req, edits)
}

// saveAndRetry edits the rules of an item's system, and retries the item.
func saveAndRetry(ctx context.Context, api *API, item *adminv1.InboxItem, req *adminv1.ResolveInboxItemRequest, edits []*adminv1.DraftEdit) (*adminv1.ResolveInboxItemResponse, error) {
	change := &adminv1.SyncChange{Reason: req.Reason, Bindings: []*adminv1.BindingEdit{{System: item.System.Name, Edits: edits}}}
	if _, err := api.ApplyChange(ctx, change); err != nil {
		return nil, err
	}
	_, err := api.ResolveInboxItem(ctx, &adminv1.ResolveInboxItemRequest{Id: item.Id, Action: Retry, All: req.All, Reason: req.Reason})
	if err != nil && adminrpc.CodeOf(err) != CodeNoItem { // the new rules close holds too
		return nil, adminrpc.Refusedf(cmp.Or(adminrpc.CodeOf(err), adminrpc.CodeInvalid), "the rules are saved, but the changes were not retried: %v", err)
	}
	return &adminv1.ResolveInboxItemResponse{Resolved: item.Changes}, nil
}

func approveAlways(ctx context.Context, api *API, item *adminv1.InboxItem, req *adminv1.ResolveInboxItemRequest) (*adminv1.ResolveInboxItemResponse, error) {
	if item.ForeignKey != "" {
		if len(req.Records) > 0 { // the setting applies to all
			return nil, ActionError(item, req.Action)
		}
		edit := &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_CASCADE, Value: item.ForeignKey}
		return saveAndRetry(ctx, api, item, req, []*adminv1.DraftEdit{edit})
	}
	approval := proto.CloneOf(req)
	approval.Action = Approve
	resp, err := api.ResolveInboxItem(ctx, approval)
	if err != nil {
		return nil, err
	}
	brake := model.BrakeDeleteOut // it also covers a table that was truncated or replaced
	if item.Code == model.BrakeChangeOut.Code() {
		brake = model.BrakeChangeOut
	}
	change := &adminv1.SyncChange{Reason: req.Reason}
	for _, system := range item.AlwaysSystems {
		edit := &adminv1.DraftEdit{Kind: adminv1.DraftEdit_KIND_BRAKE, Key: string(brake), Value: "none"}
		change.Bindings = append(change.Bindings, &adminv1.BindingEdit{System: system, Edits: []*adminv1.DraftEdit{edit}})
	}
	if _, err := api.ApplyChange(ctx, change); err != nil {
		return nil, adminrpc.Refusedf(cmp.Or(adminrpc.CodeOf(err), adminrpc.CodeInvalid), "the changes are approved, but the setting was not saved: %v", err).
			WithHint("add brakes: {%s: none} to the rules of %s", brake, strings.Join(item.AlwaysSystems, " and "))
	}
	if brake != model.BrakeDeleteOut || item.Code != brake.Code() {
		return resp, nil
	}
	// A busy queue may have been stopped again before the setting took effect.
	approval.Revision = ""
	late, err := api.ResolveInboxItem(ctx, approval)
	if err != nil && adminrpc.CodeOf(err) != CodeNoItem {
		return nil, err
	}
	resp.Resolved += late.GetResolved()
	return resp, nil
}

func saveSecret(ctx context.Context, api *API, item *adminv1.InboxItem, req *adminv1.ResolveInboxItemRequest) (*adminv1.ResolveInboxItemResponse, error) {
	if req.Secret == "" { // which would keep the stored one
		return nil, adminrpc.Invalidf("enter the new password or token")
	}
	list, err := api.ListConnections(ctx, &adminv1.ListConnectionsRequest{})
	if err != nil {
		return nil, err
	}
	saved, err := api.SaveConnection(ctx, &adminv1.SaveConnectionRequest{Name: item.System.Connection, Secret: req.Secret, Revision: list.Revision})
	switch {
	case err != nil:
		return nil, err
	case len(saved.Problems) > 0:
		return nil, adminrpc.Invalidf("%s", saved.Problems[0].Message)
	case saved.Test.GetSeverity() == problem.Critical:
		return nil, adminrpc.Invalidf("%s", saved.Test.Message)
	}
	return &adminv1.ResolveInboxItemResponse{Resolved: 1}, api.Poll(ctx)
}
