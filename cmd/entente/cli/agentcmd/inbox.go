package agentcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	itemHelp = "ID is from entente inbox. An error code such as value.unmapped selects every item that has it."
	allUsage = "include what was skipped or acknowledged, or needs no action"
)

var itemKinds = []string{"change", "approval", "conflict", "credentials", "proposal", "difference", "unapplied", "problem"}

// NewInbox returns "entente inbox".
func NewInbox() *cobra.Command {
	req := &adminv1.ListInboxRequest{}
	var kindList string
	c := newQuery("inbox", "List what needs you, and resolve it",
		`List everything that needs a person, grouped by cause: changes that cannot sync, mass changes that need approval,
conflicts, rejected credentials, a partner's proposal, and records that differ. It is the console's inbox.
With -o wide, the list also has the technical details.`,
		func(agents *selector, _ []string) error {
			kinds := strings.Fields(strings.ReplaceAll(kindList, ",", " "))
			for _, kind := range kinds {
				if !slices.Contains(itemKinds, kind) {
					return render.Usagef("no kind %q (known: %s)", kind, strings.Join(itemKinds, ", "))
				}
			}
			if err := agents.checkName("sync", req.Pact); err != nil {
				return err
			}
			items, err := query(agents, func(api *admin.API, ctx context.Context) ([]*adminv1.InboxItem, error) {
				resp, err := api.ListInbox(ctx, req)
				return lists.Filter(resp.GetItems(), func(item *adminv1.InboxItem) bool {
					return len(kinds) == 0 || slices.Contains(kinds, enumName(item.Kind))
				}), err
			})
			if err != nil {
				return err
			}
			return showList(agents.cmd, items.items, "Nothing needs you.", needsPerson, func(w *render.Text) { writeInbox(w, items, req.All) })
		}, "id")
	render.AddExitCodeFlag(c, "something needs you")
	c.Flags().BoolVar(&req.All, "all", false, allUsage)
	c.Flags().StringVar(&req.Pact, "sync", "", "only the items of this sync")
	c.Flags().StringVar(&kindList, "kind", "", "only items of these kinds, separated by commas: "+strings.Join(itemKinds, ", "))
	c.AddCommand(newInboxShow(), newInboxResolve())
	return c
}

func needsPerson(item *adminv1.InboxItem) bool {
	return item.Severity >= adminv1.InboxItem_SEVERITY_ACT
}

func writeInbox(w *render.Text, items listing[*adminv1.InboxItem], all bool) {
	first := items.agents[0]
	row := func(site string, usual []any, details ...any) {
		if first.hasOthers {
			usual = slices.Insert(usual, 0, any(site))
		}
		if render.Wide(first.Command) {
			usual = append(usual, details...)
		}
		w.Row(usual...)
	}
	row("SITE", []any{"ID", "SYNC", "SINCE", "WHAT HAPPENED"}, "SYSTEM", "CODE", "FIELD", "CHANGES", "MESSAGE")
	syncs := map[*Session][]*display.Sync{}
	for i, item := range items.items {
		agent, text := items.agents[i], inboxtext.Of(item)
		if _, known := syncs[agent]; !known {
			syncs[agent], _ = display.ListSyncs(agent.Ctx, agent.API) // without them, a sync goes by its name
		}
		summary := strings.TrimSpace(text.Headline + ". " + text.Effect)
		if admin.IsToDo(item) {
			summary += " (to do, at any time)"
		} else if !needsPerson(item) {
			summary += " (no action needed)"
		}
		row(item.Site, []any{item.Id, display.SyncTitles(syncs[agent], item.Pacts), dateTime(item.Since), summary},
			render.OrDash(item.System.GetName()), item.Code, render.OrDash(item.Field.GetName()), item.Changes, render.OrDash(item.Message))
	}
	render.Next(w, first.CommandLine("inbox show", itemArgs(items.items[0].Id, all)...))
}

// itemArgs returns the arguments that name an item, followed by more.
func itemArgs(id string, all bool, more ...string) []string {
	args := append([]string{id}, more...)
	if all {
		args = append(args, "--all")
	}
	return args
}

func addRecordsFlag(c *cobra.Command, records *[]string) {
	c.Flags().StringArrayVar(records, "record", nil, "only this record: its number (OPS-12), local key (10042) or record ID; may be repeated")
}

func newInboxShow() *cobra.Command {
	req := &adminv1.GetInboxItemRequest{}
	var limit int
	c := newQuery("show ID", "Show an item with its records, and the ways to resolve it",
		"Show an item of the inbox: what happened, the records with the values that wait, and the command for each way to\nresolve it. Nothing is changed.\n"+itemHelp,
		func(agents *selector, args []string) error {
			if limit < 1 {
				return render.Usagef("--limit must be at least 1")
			}
			found, err := query(agents, func(api *admin.API, ctx context.Context) ([]*adminv1.GetInboxItemResponse, error) {
				return getItems(ctx, api, args[0], req, limit)
			})
			if err != nil {
				return err
			}
			return render.Show(agents.cmd, found.items, func(w *render.Text) {
				for i, resp := range found.items {
					if i > 0 {
						fmt.Fprintln(w)
					}
					writeItem(w, found.agents[i], resp, req)
				}
			})
		})
	c.Flags().BoolVar(&req.All, "all", false, allUsage)
	c.Flags().IntVar(&limit, "limit", 20, "the most records to show for an item")
	addRecordsFlag(c, &req.Records)
	return c
}

// getItems returns the items with an ID or a code, each with up to limit records. It leaves out those without a selected record.
func getItems(ctx context.Context, api *admin.API, name string, like *adminv1.GetInboxItemRequest, limit int) (all []*adminv1.GetInboxItemResponse, err error) {
	items, err := api.FindItems(ctx, name, like.All || len(like.Records) > 0)
	if err != nil {
		return nil, err
	}
	for _, item := range items {
		req := &adminv1.GetInboxItemRequest{Id: item.Id, All: like.All, Records: like.Records, PageSize: int32(min(limit, adminrpc.MaxPageSize))}
		resp, err := api.GetInboxItem(ctx, req)
		for err == nil && resp.NextPageToken != "" && len(resp.Records) < limit {
			var page *adminv1.GetInboxItemResponse
			req.PageToken, req.PageSize = resp.NextPageToken, int32(min(limit-len(resp.Records), adminrpc.MaxPageSize))
			page, err = api.GetInboxItem(ctx, req)
			resp.Records, resp.NextPageToken = append(resp.Records, page.GetRecords()...), page.GetNextPageToken()
		}
		if err != nil {
			return nil, err
		}
		if len(resp.Records) > 0 || len(like.Records) == 0 {
			all = append(all, resp)
		}
	}
	if len(all) == 0 {
		return nil, adminrpc.NotFoundf(admin.CodeNoItem, "the item has no such record").WithHint("entente inbox show %s", name)
	}
	return all, nil
}

func writeItem(w *render.Text, agent *Session, resp *adminv1.GetInboxItemResponse, req *adminv1.GetInboxItemRequest) {
	item, text := resp.Item, inboxtext.Of(resp.Item)
	for _, line := range []string{text.Headline, text.Effect, inboxtext.Reason(item), text.Advice} {
		if line != "" {
			render.Linef(w, "%s", line)
		}
	}
	for _, r := range resp.Records {
		writeItemRecord(w, agent, item, r, len(req.Records) > 0)
	}
	if resp.NextPageToken != "" {
		fmt.Fprintf(w, "\n  and %s more; raise --limit to see them\n", admin.Count(max(int(item.Changes)-len(resp.Records), 1), "change"))
	}
	fmt.Fprintln(w)
	for _, action := range item.Actions {
		if len(req.Records) > 0 || action == admin.Keep && item.Changes == 1 {
			break // the records have their own
		}
		args := append([]string{admin.ActionName(action)}, actionFlags(item, action)...)
		if resp.Revision != "" && (item.Kind != adminv1.InboxItem_KIND_CHANGE || action == admin.Skip || action == admin.Both) {
			args = append(args, "--confirm", resp.Revision)
		}
		writeAction(w, "", inboxtext.LabelOf(item, nil, action), agent.CommandLine("inbox resolve", itemArgs(item.Id, req.All, args...)...))
	}
	if values := resp.Choices.GetValues(); len(values) > 0 {
		render.Linef(w, "COUNTERPART is one of: %s", strings.Join(lists.Map(values, (*adminv1.ValueChoice).GetLabel), ", "))
	}
	if len(item.Command) > 0 && item.Command[0] != "inbox" && item.Command[0] != "doctor" {
		render.Next(w, agent.CommandLine(item.Command[0], item.Command[1:]...))
	}
	render.Linef(w, "Technical details: %s%s%s", item.Code, prefixed(": ", item.Message), prefixed(". ", item.Remedy))
}

// actionFlags returns the flags that an action needs, with placeholders for their values.
func actionFlags(item *adminv1.InboxItem, action adminv1.InboxAction) (flags []string) {
	switch action {
	case admin.Pair:
		for _, v := range item.Values {
			flags = append(flags, "--pair", v.Text+"=COUNTERPART")
		}
	case admin.Secret:
		flags = []string{"--secret-file", "FILE"}
	case admin.Link:
		flags = []string{"--target", "NUMBER"}
	}
	return flags
}

func writeAction(w *render.Text, indent string, label inboxtext.Label, command string) {
	render.Linef(w, "%s%s: %s", indent, label.Text, command)
	if label.Warning != "" {
		render.Linef(w, "%s  %s", indent, label.Warning)
	}
}

// writeItemRecord prints the actions that only apply to one record, or all of the record's if the user has selected it.
func writeItemRecord(w *render.Text, agent *Session, item *adminv1.InboxItem, r *adminv1.InboxRecord, isSelected bool) {
	const indent = "    "
	fmt.Fprintln(w)
	render.Linef(w, "  %s", inboxtext.Title(item, r))
	lines := []string{inboxtext.Copies(item, r), inboxtext.Waiting(r), inboxtext.State(r)}
	if item.Kind == adminv1.InboxItem_KIND_CONFLICT {
		lines = []string{lines[0], describeSide("Current", r.Current), describeSide("Replaced", r.Waiting)}
	}
	lines = append(lines, inboxtext.Rows(r)...)
	if r.OrderUncertain {
		lines = append(lines, "The replaced edit may have been the later one.")
	}
	for _, line := range lines {
		if line != "" {
			fmt.Fprintln(w, indent+strings.ReplaceAll(render.Printable(line), "\n", "\n  "+indent))
		}
	}
	for _, action := range r.Actions {
		if !isSelected && item.Kind != adminv1.InboxItem_KIND_CONFLICT && (slices.Contains(item.Actions, action) || item.Kind == adminv1.InboxItem_KIND_APPROVAL) {
			continue
		}
		args := append([]string{item.Id, admin.ActionName(action), "--record", r.Id}, actionFlags(item, action)...)
		if r.Revision != "" {
			args = append(args, "--confirm", r.Revision)
		}
		writeAction(w, indent, inboxtext.LabelOf(item, r, action), agent.CommandLine("inbox resolve", args...))
	}
}

// describeSide describes one of the two values of a conflict.
func describeSide(name string, v *adminv1.InboxValue) string {
	switch {
	case v == nil:
		return name + ": not known on this side"
	case v.Deleted:
		return name + ": deleted"
	}
	return fmt.Sprintf("%s (%s%s): %s", name, dateTime(v.At), prefixed(", ", inboxtext.Source(v)), cmp.Or(v.Text, "(empty)"))
}

func newInboxResolve() *cobra.Command {
	req := &adminv1.ResolveInboxItemRequest{}
	var pairs []string
	var secretFile string
	c := NewCommand("resolve ID ACTION", "Fix, retry, skip, approve or decide an item",
		`Resolve an item of the inbox. entente inbox show prints the actions that the item has, and what each does.
`+itemHelp+`

  retry, skip, acknowledge  try the changes again, give them up, or leave them waiting without an alert
  pair                      save the counterparts in --pair, and retry
  approve, reject, always   decide on a mass change; always also allows such changes of the table or file from now on
  keep, restore             close conflicts with the current value, or one conflict with the replaced value
  mine, theirs, both        choose whose values rows with the same primary key get, or give the row here a new id
  mine, theirs              choose whose values stay after a migration
  always                    let deletes cascade through the item's foreign key from now on
  match, copy               link the records that both sides had before the sync, or copy them
  link, merge, replace      link a record to --target, merge it with its duplicate, or sync it instead of that
  secret                    test and save the password or token in --secret-file
  repair                    sync the records that a verification has found to differ
  dismiss                   take news or advice off every list, such as a partner's rejection

The actions link, merge and replace first show only a preview.`,
		func(c *Session, args []string) (err error) {
			if req.Action = admin.ParseAction(args[1]); req.Action == 0 {
				return render.Usagef("no action %q; see entente inbox resolve --help", args[1])
			}
			shown, err := getItems(c.Ctx, c.API, args[0], &adminv1.GetInboxItemRequest{All: req.All, Records: req.Records}, 1)
			if err != nil {
				return err
			}
			if req.Pairs, err = parsePairs(pairs, shown[0]); err != nil {
				return err
			}
			if secretFile != "" {
				if req.Secret, err = cmdutil.ReadSecret(c.Command, secretFile); err != nil {
					return render.Usagef("--secret-file: %w", err)
				}
			}
			resp, err := c.ResolveItems(c.Ctx, args[0], req)
			if err != nil {
				return err
			}
			if p := resp.Preview; p != nil {
				return reportChange(c.Command, "preview", resp, p.State, p.Hash, func(w *render.Text) {
					for _, change := range p.Changes {
						w.Row(cmp.Or(change.System, "all sides"), change.Field, cell(change.Value))
					}
				})
			}
			return c.Done(describeResolved(shown[0].Item, req.Action, resp), c.CommandLine("inbox"), resp)
		})
	flags := c.Flags()
	cmdutil.AddReasonFlag(c, &req.Reason)
	addRecordsFlag(c, &req.Records)
	flags.BoolVar(&req.All, "all", false, allUsage)
	flags.StringVar(&req.Revision, "confirm", "", "from entente inbox show or a preview; limits the action to what was shown there")
	flags.StringArrayVar(&pairs, "pair", nil, "with pair: `VALUE=COUNTERPART`; may be repeated")
	flags.StringVar(&req.Target, "target", "", "with link: the number or key of the local record")
	flags.StringSliceVar(&req.MatchBy, "link-by", nil, "with match: the fields that must be equal; by default the keys or numbers")
	flags.StringVar(&secretFile, "secret-file", "", "with secret: file with the token or password; - is standard input")
	return c
}

// parsePairs accepts each value and each counterpart as entente inbox show prints it.
func parsePairs(flags []string, shown *adminv1.GetInboxItemResponse) (map[string]string, error) {
	pairs := map[string]string{}
	for _, flag := range flags {
		value := lists.Find(shown.Item.Values, func(v *adminv1.InboxValue) bool { return strings.HasPrefix(flag, v.Text+"=") })
		key, target, ok := strings.Cut(flag, "=")
		if !ok {
			return nil, render.Usagef("--pair: want VALUE=COUNTERPART")
		}
		if value != nil {
			key, target = value.Key, flag[len(value.Text)+1:]
		}
		pairs[key] = cmp.Or(lists.FindBy(shown.Choices.GetValues(), (*adminv1.ValueChoice).GetLabel, target).GetValue(), target)
	}
	return pairs, nil
}

func describeResolved(item *adminv1.InboxItem, action adminv1.InboxAction, resp *adminv1.ResolveInboxItemResponse) string {
	if item.Changes != resp.Resolved {
		item.Records, item.Changes = resp.Resolved, resp.Resolved
	}
	summary := render.OneLine(inboxtext.LabelOf(item, nil, action).Done)
	if resp.Refused > 0 {
		summary += " That was not possible for " + admin.Count(resp.Refused, "change") + "."
	}
	return summary
}
