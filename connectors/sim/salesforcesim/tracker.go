package salesforcesim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// ticketColumns maps the Tracker's fields to those of Case. Cases have no labels,
// so the Tracker ignores them.
var ticketColumns = map[string]string{"title": "Subject", "description": "Description", "status": "Status", "priority": "Priority"}

func (o *Org) asPerson() *transaction {
	return &transaction{Org: o, user: o.users[o.server.People().User().Login]}
}

// asError avoids an error that holds a nil pointer.
func asError(err *apiError) error {
	if err == nil {
		return nil
	}
	return err
}

// Tickets returns the cases. The assignee is the owner's e-mail address, or "" if
// a queue or the sync user owns the case.
func (o *Org) Tickets() []simkit.Ticket {
	var tickets []simkit.Ticket
	for _, r := range o.table("Case").rows {
		if r.deleted() {
			continue
		}
		t := simkit.Ticket{Key: connectors.Key(r.id()), Number: r.text("CaseNumber"), Fields: map[string]string{"assignee": ""}}
		for name, column := range ticketColumns {
			t.Fields[name] = r.text(column)
		}
		if owner := o.byID[r.text("OwnerId")]; owner != o.users["sync"] {
			t.Fields["assignee"] = owner.text("Email")
		}
		for _, c := range o.children[r.id()] {
			if c.table.name == "CaseComment" && !c.deleted() {
				t.Comments = append(t.Comments, simkit.Comment{
					Author: o.byID[c.text("CreatedById")].text("Name"), Text: c.text("CommentBody"), Internal: c.values["IsPublished"] != true,
				})
			}
		}
		t.Links = simkit.LinksIn(r.text("Partner_Ticket__c"))
		tickets = append(tickets, t)
	}
	return tickets
}

// Choices implements simkit.Tracker.
func (o *Org) Choices() map[string][]string {
	t := o.table("Case")
	return map[string][]string{
		"status": slices.Clone(t.column("Status").values), "priority": slices.Clone(t.column("Priority").values),
		"assignee": o.server.People().Emails(),
	}
}

func (o *Org) caseInput(fields map[string]string) (object, error) {
	input := object{}
	for name, text := range fields {
		if choices, limited := o.Choices()[name]; limited && text != "" && !slices.Contains(choices, text) {
			return nil, fmt.Errorf("%s must be one of: %s", name, strings.Join(choices, ", "))
		}
		switch column := ticketColumns[name]; {
		case column != "":
			input[column] = text
		case name == "assignee" && text == "":
			input["OwnerId"] = o.queue
		case name == "assignee":
			input["OwnerId"] = o.userByEmail(text).id()
		case name != "labels":
			return nil, fmt.Errorf("a case has no field %q", name)
		}
	}
	return input, nil
}

// Create adds a case. Without an assignee it goes to the queue.
func (o *Org) Create(fields map[string]string) (connectors.Key, error) {
	input, err := o.caseInput(fields)
	if err != nil {
		return "", err
	}
	if input["OwnerId"] == nil {
		input["OwnerId"] = o.queue
	}
	return o.Insert("Case", input)
}

// Edit implements simkit.Tracker.
func (o *Org) Edit(key connectors.Key, fields map[string]string) error {
	input, err := o.caseInput(fields)
	if err != nil {
		return err
	}
	return o.Update(key, input)
}

// Comment adds a published case comment.
func (o *Org) Comment(key connectors.Key, text string) error {
	_, err := o.Insert("CaseComment", object{"ParentId": string(key), "CommentBody": text, "IsPublished": true})
	return err
}

// Note adds a case comment that is not published.
func (o *Org) Note(key connectors.Key, text string) error {
	_, err := o.Insert("CaseComment", object{"ParentId": string(key), "CommentBody": text})
	return err
}

// Insert creates a record of any object as a person. fields is as in a JSON request,
// so numbers are float64.
func (o *Org) Insert(sobject string, fields map[string]any) (connectors.Key, error) {
	t := o.table(sobject)
	if t == nil {
		return "", fmt.Errorf("the org has no object %q", sobject)
	}
	r, err := o.asPerson().insert(t, fields)
	if err != nil {
		return "", err
	}
	return connectors.Key(r.id()), nil
}

// Update changes a record of any object as a person. fields is as for Insert.
func (o *Org) Update(key connectors.Key, fields map[string]any) error {
	return asError(o.asPerson().update(string(key), fields))
}

// Delete moves a record to the recycle bin as a person. With purge set, it also removes
// the record from there, so that only the delete log has it.
func (o *Org) Delete(key connectors.Key, purge bool) error {
	if err := o.asPerson().remove(string(key)); err != nil {
		return err
	}
	o.byID[string(key)].purged = purge
	return nil
}

// Fields returns the given fields of each record of an object that is not deleted, as text. An empty field is "".
func (o *Org) Fields(sobject string, names ...string) (rows [][]string) {
	for _, r := range o.table(sobject).rows {
		if r.deleted() {
			continue
		}
		rows = append(rows, simkit.Map(names, func(name string) string {
			if r.values[name] == nil {
				return ""
			}
			return fmt.Sprint(r.values[name])
		}))
	}
	return rows
}

// Merge deletes a record of a standard object in favor of another, which gets its comments, posts and files. Other related
// records stay where they are.
func (o *Org) Merge(key, into connectors.Key) error {
	var kept []*row
	for _, child := range o.children[string(key)] {
		if strings.HasSuffix(child.table.name, "History") || child.table.name == "CampaignMember" {
			kept = append(kept, child)
			continue
		}
		child.values[child.table.parentColumn] = string(into)
		o.children[string(into)] = append(o.children[string(into)], child)
	}
	o.children[string(key)] = kept
	if err := o.Delete(key, false); err != nil {
		return err
	}
	o.byID[string(key)].values["MasterRecordId"] = string(into)
	return nil
}

// Lock locks a record, as an approval process does.
func (o *Org) Lock(key connectors.Key) error {
	r, err := o.live(string(key))
	if err != nil {
		return err
	}
	r.locked = true
	return nil
}

// HideField removes a field from an object, as the loss of a permission does.
func (o *Org) HideField(sobject, field string) {
	t := o.table(sobject)
	t.columns = lists.Filter(t.columns, func(c *column) bool { return c.name != field })
}
