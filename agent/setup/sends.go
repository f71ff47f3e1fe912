package setup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// describeAllSends is describeSends for the bindings of a file that compile. caps has one element for each.
func describeAllSends(bindings []*binding.Binding, match string, p *pact.Pact, site crdt.Site, caps []connectors.Capabilities) (items []string) {
	if len(bindings) == 0 {
		return describeSends(nil, match, p, site, connectors.Capabilities{})
	}
	all := make([][]string, len(bindings))
	for i, b := range bindings {
		all[i] = describeSends(b, match, p.ViewFor(b.Record()), site, caps[i])
	}
	if len(p.Related) == 0 {
		return slices.Concat(all...)
	}
	isCommon := func(item string) bool {
		return !slices.ContainsFunc(all, func(sends []string) bool { return !slices.Contains(sends, item) })
	}
	for i, b := range bindings {
		own := lists.Without(all[i], isCommon)
		items = append(items, strings.TrimSuffix(string(b.Record())+": "+strings.Join(own, "; "), ": "))
	}
	for _, item := range all[0] {
		if isCommon(item) {
			items = append(items, "for each type, "+item)
		}
	}
	return items
}

// describeSends lists what a generated binding sends from site. Such a binding does not share
// restricted records. b is nil if it does not compile.
func describeSends(b *binding.Binding, match string, p *pact.Pact, site crdt.Site, caps connectors.Capabilities) []string {
	items := []string{"all existing records and every new one, except restricted ones"}
	if b != nil {
		match = b.Match() // a template may have set it
	}
	switch {
	case b != nil && b.Manual() && b.Receives("title") && !b.Sends("title"): // the team behind a desk
		items[0] = "only edits to the records that you receive, and to those of your own that you offer one by one"
	case b != nil && b.Manual():
		items[0] = "only the records that your staff share with a command in an internal note"
	case match == "false":
		items[0] = "no records of your own, only edits to those that you receive"
	case match != "":
		items[0] = "the existing and new records that match " + match + ", except restricted ones"
	}
	if b == nil {
		return append(items, "the fields that you map in the draft")
	}
	if binding.SharesChildren(b) {
		items = append(items, "the children of each shared record, except restricted ones")
	}
	mayWrite := func(name crdt.Field) bool {
		f, ok := p.Field(name)
		return ok && f.MayWrite(site)
	}
	var fields []string
	for _, f := range b.Fields() {
		if b.Sends(f) && mayWrite(f) {
			fields = append(fields, string(f))
		}
	}
	if len(fields) > 0 {
		items = append(items, "the fields "+strings.Join(fields, ", "))
	}
	for _, r := range b.CollectionRules() {
		if r.Direction != mapping.Receive && mayWrite(r.Name) {
			items = append(items, describeCollection(r, caps))
		}
	}
	if len(items) == 1 {
		items = []string{"no records"}
	}
	if b.SharesNumber() && binding.HidesRequester(b) {
		items = append(items, "each record's number and URL (share_number)")
	} else if b.SharesNumber() {
		items = append(items, "each record's number and URL, and with a ticket's comments the name of its requester (share_number)")
	}
	return append(items, "a summary without values: how many records match, and which changes are not applied")
}

func describeCollection(r mapping.CollectionRule, caps connectors.Capabilities) string {
	text := fmt.Sprintf("all %s that are not internal", r.Name)
	notice := r.InternalNotice(caps)
	hasLoose := caps.Collections[r.Local].Loose
	switch {
	case hasLoose && r.Filter == nil && !r.AllFiles:
		text, notice = fmt.Sprintf("the %s %s", r.Name, filesThatLeave), "--all-files sends the others, and then "+allFilesRisk(caps)
	case hasLoose && r.AllFiles:
		text, notice = "ALL "+string(r.Name), allFilesRisk(caps)
	case notice != "" && caps.Collections[r.Local].StaffOnly:
		text = "no " + string(r.Name)
	case r.Filter != nil:
		text = fmt.Sprintf("the %s that its send expression selects", r.Name)
	case notice != "":
		text = "ALL " + string(r.Name)
	case r.SendInternal:
		text = "all " + string(r.Name)
	}
	if r.SendInternal {
		text += ", including internal ones"
	}
	if r.Local == connectors.Attachments {
		text += fmt.Sprintf(", up to %.4g MiB each", float64(r.MaxBytes)/(1<<20))
	}
	if notice != "" {
		text += ": " + notice
	}
	return text
}

// matchCautions returns a warning for each field that b's match reads and that another member may change.
func matchCautions(b *binding.Binding, p *pact.Pact, site crdt.Site) (warnings []string) {
	for _, name := range b.Fields() {
		f, _ := p.Field(name)
		if !b.Receives(name) || !slices.ContainsFunc(p.Members, func(m crdt.Site) bool { return m != site && f.MayWrite(m) }) {
			continue
		}
		for _, local := range b.Locals(name) {
			if slices.Contains(binding.MatchFields(b), local) {
				warnings = append(warnings, fmt.Sprintf("the match reads %s, which the partner can change as the field %s. If such a change "+
					"ends the match, the record stops syncing. To prevent that, remove %[2]s from the binding, keep the "+
					"matched value out of it with except, or match on another field.", local, name))
			}
		}
	}
	return warnings
}
