package zendesksim

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// systemUser is the author of the audits of automations.
const systemUser = -1

// newUsers returns the users of a company. SyncUser is an administrator, because only those may use
// the incremental export. An agent who has left was downgraded to an end user.
func newUsers(people simkit.People) []user {
	users := []user{{ID: SyncUser, Name: "Entente", Email: "entente@example.com", Role: "admin"}}
	for i, p := range people.Staff {
		u := user{ID: firstStatusID + 100 + int64(i), Name: p.Name, Email: p.Email, Role: "agent"}
		switch {
		case i == 0:
			u.ID, u.Role = Alice, "admin"
		case p == simkit.Contractor:
			u.ID = Bob
		case p.Inactive:
			u.Role = "end-user"
		}
		users = append(users, u)
	}
	return append(users, user{ID: Customer, Name: people.Customer.Name, Email: people.Customer.Email, Role: "end-user"})
}

// closeSolved is the standard automation, which runs every hour
// (https://support.zendesk.com/hc/en-us/articles/4408835051546).
func (a *Account) closeSolved() {
	const title, wait = "Close ticket 4 days after status is set to solved", 96 * time.Hour
	for _, t := range a.tickets {
		if t.deleted || t.values["status"] != "solved" || a.now().Sub(t.statusSince()) <= wait {
			continue
		}
		source := via("rule", "automation", object{"id": firstStatusID + 200, "title": title, "deleted": false})
		_, _ = a.apply(t, update{author: systemUser, values: map[string]string{"status": "closed"}, via: source}) // it skips an invalid ticket
	}
}

// statusSince returns when the ticket got its status.
func (t *ticket) statusSince() time.Time {
	for _, made := range slices.Backward(t.audits) {
		if slices.ContainsFunc(made.changes, func(c change) bool { return c.field == "status" }) {
			return made.at
		}
	}
	return t.updated
}
