package entries

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file handles a change of the agent's account, as from an administrator's personal token to a service account. A connector
// recognizes only the present account's entries as the agent's. After a change, what the agent wrote earlier therefore looks like a
// user's comments: its notes, and the comments that only carry a file. Those have no entry links, and must not be shared.

// accountOf identifies the author of an entry.
func accountOf(c *connectors.Entry) string { return cmp.Or(c.Author.ID, c.Author.Name) }

// saveAccount notes in the shadow that the agent has read the record's entries under its present account. It does nothing if the
// record has no entry of that account.
func saveAccount(p *Planner) {
	for _, c := range slices.Concat(plan.Notes(p.Rec), p.Rec.Comments(), p.Rec.Attachments()) {
		if account := accountOf(&c); c.Author.Self && account != "" {
			raiseAccountTime(p, account, max(model.Millis(p.Rec.Updated), model.Millis(c.At)))
		}
	}
}

// raiseAccountTime sets an account's time in the shadow to millis, unless the shadow has a later time.
func raiseAccountTime(p *Planner, account string, millis int64) {
	if millis > p.Shadow.Accounts.Get(account) {
		accounts := p.Shadow.Accounts.Clone()
		accounts.Set(account, millis)
		p.EditShadow().Accounts = accounts
	}
}

// isByEarlierAccount reports whether the comment c was written under an account that the agent used at the time. If a person
// wrote c under that account, the agent has shared and linked c back then.
func isByEarlierAccount(p *Planner, c *connectors.Entry) bool {
	until, used := p.Shadow.Accounts.Lookup(accountOf(c))
	return used && !c.Author.Self && model.Millis(c.At) <= until
}

// observedEntries returns one collection of the record that was just read. What an earlier sync has added counts as the present
// account's, even if that sync used another account.
func observedEntries(p *Planner, collection connectors.Collection) []connectors.Entry {
	observed, f := p.Rec.Children[collection], &p.Former
	if len(f.Copies)+len(f.Accounts) == 0 {
		return observed
	}
	return lists.Map(observed, func(c connectors.Entry) connectors.Entry {
		byFormerAccount := slices.Contains(f.Accounts, accountOf(&c)) && agentMillis(p, c.At) <= f.EndedMillis
		c.Author.Self = c.Author.Self || byFormerAccount || f.HasCopy(collection, c.Key)
		return c
	})
}
