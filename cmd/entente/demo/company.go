package demo

import (
	"github.com/entente-sync/entente/connectors/sandbox"
	"github.com/entente-sync/entente/crdt"
)

// The users of the two companies.
const (
	ana = "ana@acme.example"
	ben = "ben@acme.example"
	gil = "gil@globex.example"
	kim = "kim@globex.example"
)

// company is the static description of one side.
type company struct {
	site        crdt.Site
	name        string // display name
	system      string
	bindingFile string // file name of the binding
	started     string // the status of a ticket in progress
	vocabulary  sandbox.Vocabulary
	translation translation
	users       []string
	seeds       []seed
}

// translation maps a system's fields and values to the pact's. It duplicates the binding on
// purpose, so that the check has an independent reference.
type translation struct {
	fields map[string]string            // pact field to local field
	values map[string]map[string]string // pact field to local value to pact value
}

// local returns the local name of a pact field.
func (t translation) local(field string) string { return t.fields[field] }

// toPact translates a ticket's fields. Values without a mapping get the prefix "unmapped: ".
func (t translation) toPact(fields map[string]string) map[string]string {
	out := map[string]string{}
	for field, local := range t.fields {
		text := fields[local]
		if table, mapped := t.values[field]; mapped {
			pactValue, ok := table[text]
			if !ok {
				pactValue = "unmapped: " + text
			}
			text = pactValue
		}
		out[field] = text
	}
	return out
}

func acme() company {
	return company{
		site: "acme", name: "Acme", system: "tracker", bindingFile: "acme.yaml", vocabulary: sandbox.Tracker(),
		users: []string{ana, ben}, seeds: acmeSeeds(), started: "In Progress",
		translation: translation{
			fields: map[string]string{
				"title": "title", "description": "description", "status": "status",
				"priority": "priority", "assignee": "assignee",
			},
			values: map[string]map[string]string{
				"status": {
					"New": "new", "In Progress": "in_progress", "On Hold": "on_hold", "Resolved": "resolved",
					"Closed": "closed",
				},
				"priority": {"High": "high", "Normal": "normal", "Low": "low"},
			},
		},
	}
}

func globex() company {
	return company{
		site: "globex", name: "Globex", system: "desk", bindingFile: "globex.yaml", vocabulary: sandbox.Desk(),
		users: []string{kim, gil}, seeds: globexSeeds(), started: "pending",
		translation: translation{
			fields: map[string]string{
				"title": "subject", "description": "details", "status": "status",
				"priority": "priority", "assignee": "owner",
			},
			values: map[string]map[string]string{
				"status": {
					"open": "new", "pending": "in_progress", "on-hold": "on_hold", "solved": "resolved",
					"closed": "closed",
				},
				"priority": {"1": "high", "2": "high", "3": "normal", "4": "low"},
			},
		},
	}
}
