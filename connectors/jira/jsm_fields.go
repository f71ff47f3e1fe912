package jira

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// The fields of Jira Service Management are custom fields whose ids differ between
// sites. The jsm connector gives them these names instead.
const (
	fieldRequestType   = "request_type"
	fieldOrganizations = "organizations"
	fieldParticipants  = "participants"
	fieldApproval      = "approval"
	fieldApprovals     = "approvals"

	slaPrefix = "sla_"
)

// errHidden is the error of a codec for a value that the account may not see.
var errHidden = errors.New("the value is hidden from this account")

// isCustomName reports whether the name can only be that of a field that loadCustomFields returns.
func (c *connection) isCustomName(name string) bool {
	switch name {
	case fieldSprint, fieldTimeTracking:
		return true
	case fieldRequestType, fieldOrganizations, fieldParticipants, fieldApproval, fieldApprovals:
		return c.service
	}
	return strings.HasPrefix(name, customPrefix) || c.service && strings.HasPrefix(name, slaPrefix)
}

// serviceFields returns the fields that stand for a custom field of Jira Service
// Management, or nil for any other.
func (c *connection) serviceFields(d fieldDefinition) []field {
	readOnly := func(name, label string, kind connectors.FieldKind, decode func(any) (value.Value, error), values ...string) field {
		f := newField(name, label, kind, schema.Codec{Decode: decode})
		f.ReadOnly, f.Values = true, values
		return f
	}
	switch d.Schema.Custom {
	case "com.atlassian.servicedesk:vp-origin":
		f := newField(fieldRequestType, d.Name, connectors.FieldEnum, schema.Codec{Decode: decodeRequestType})
		f.ReadOnly = !c.cloud // Data Center takes a key that its API does not list
		return []field{f}
	case "com.atlassian.servicedesk:sd-customer-organizations":
		f := newField(fieldOrganizations, d.Name, connectors.FieldSet, schema.Codec{Decode: schema.Set(schema.Member("name")).Decode})
		return []field{withNoun(f, nounOrganization)}
	case "com.atlassian.servicedesk:sd-request-participants":
		f := newField(fieldParticipants, d.Name, connectors.FieldSet, schema.Set(c.userCodec()))
		f.people = true
		return []field{f}
	case "com.atlassian.servicedesk.approvals-plugin:sd-approvals":
		return []field{
			readOnly(fieldApproval, d.Name+" (latest decision)", connectors.FieldEnum, decodeLatestApproval, "pending", "approved", "declined"),
			readOnly(fieldApprovals, d.Name, connectors.FieldJSON, decodeApprovals),
		}
	case "com.atlassian.servicedesk:sd-sla-field":
		name := slaPrefix + cmp.Or(slug(d.Name), d.ID)
		return []field{
			readOnly(name, d.Name, connectors.FieldEnum, decodeSLAState, "running", "paused", "met", "breached"),
			readOnly(name+"_due", d.Name+" (due)", connectors.FieldTime, decodeSLADue),
		}
	}
	return nil
}

// addServiceFields adds the fields that stand for d to the table, and reports whether
// there are any. Of two fields with one name, such as two SLAs, the later one gets its
// id as a suffix.
func (c *connection) addServiceFields(table fieldTable, d fieldDefinition) bool {
	fields := c.serviceFields(d)
	for _, f := range fields {
		if _, taken := table[f.Name]; taken {
			f.Name += "_" + strings.TrimPrefix(d.ID, customPrefix)
		}
		f.id = d.ID
		table[f.Name] = f
	}
	return fields != nil
}

// reshape decodes generic JSON into a struct.
func reshape[T any](raw any) (T, error) {
	var out T
	data, _ := json.Marshal(raw) // it was decoded from JSON
	err := httpx.DecodeJSON(data, &out)
	return out, err
}

func decodeRequestType(raw any) (value.Value, error) {
	v, err := reshape[struct {
		RequestType  named
		ErrorMessage string
	}](raw)
	if v.ErrorMessage != "" {
		return value.Null(), errHidden
	}
	return schema.Text(v.RequestType.Name), err
}

type approval struct {
	ID, Name, FinalDecision string
	Approvers               []struct {
		Approver         user
		ApproverDecision string
	}
}

func decodeLatestApproval(raw any) (value.Value, error) {
	approvals, err := reshape[[]approval](raw)
	var latest approval
	for _, a := range approvals {
		if schema.CompareIDs(a.ID, latest.ID) > 0 {
			latest = a
		}
	}
	return schema.Text(latest.FinalDecision), err
}

// decodeApprovals returns a list of {name, decision, approvers: {PERSON: decision}}.
func decodeApprovals(raw any) (value.Value, error) {
	approvals, err := reshape[[]approval](raw)
	if len(approvals) == 0 {
		return value.Null(), err
	}
	list := make([]value.Value, len(approvals))
	for i, a := range approvals {
		decisions := map[string]value.Value{}
		for _, each := range a.Approvers {
			decisions[each.Approver.person().Ref()] = value.Text(each.ApproverDecision)
		}
		list[i] = value.Map(map[string]value.Value{"name": value.Text(a.Name), "decision": value.Text(a.FinalDecision), "approvers": value.Map(decisions)})
	}
	return value.List(list...), err
}

// slaCycle leaves out the elapsed and the remaining time, which differ at every read.
type slaCycle struct {
	Breached, Paused bool
	BreachTime       *struct{ EpochMillis int64 }
}

// currentCycle returns the ongoing cycle of an SLA, else its last one, else nil.
func currentCycle(raw any) (cycle *slaCycle, ongoing bool, err error) {
	sla, err := reshape[struct {
		OngoingCycle    *slaCycle
		CompletedCycles []slaCycle
		ErrorMessage    string
	}](raw)
	switch {
	case err != nil:
		return nil, false, err
	case sla.ErrorMessage != "":
		return nil, false, errHidden
	case sla.OngoingCycle != nil || len(sla.CompletedCycles) == 0:
		return sla.OngoingCycle, true, nil
	}
	return &sla.CompletedCycles[len(sla.CompletedCycles)-1], false, nil
}

func decodeSLAState(raw any) (value.Value, error) {
	switch cycle, ongoing, err := currentCycle(raw); {
	case cycle == nil:
		return value.Null(), err
	case cycle.Breached:
		return value.Text("breached"), nil
	case !ongoing:
		return value.Text("met"), nil
	case cycle.Paused:
		return value.Text("paused"), nil
	}
	return value.Text("running"), nil
}

// decodeSLADue returns null for a paused SLA, whose deadline moves with the clock.
func decodeSLADue(raw any) (value.Value, error) {
	cycle, _, err := currentCycle(raw)
	if cycle == nil || cycle.BreachTime == nil || cycle.Paused {
		return value.Null(), err
	}
	return value.Millis(cycle.BreachTime.EpochMillis), nil
}

// encodeDeskChoices encodes a request type as its id in a string, and organizations as
// an array of numeric ids.
func (o *object) encodeDeskChoices(ctx context.Context, name string, v value.Value) (any, error) {
	if name == fieldRequestType {
		if v.IsNull() {
			return nil, nil
		}
		it, err := o.requestType(ctx, v.AsText())
		return it.ID, err
	}
	if !v.IsNull() && v.Kind() != value.KindList {
		return nil, o.Invalid(name, "want a set of names")
	}
	ids := []json.Number{}
	for _, choice := range connectors.Elements(v) {
		id, err := o.directory(nounOrganization).ID(ctx, name, choice, false)
		if err != nil {
			return nil, err
		}
		ids = append(ids, json.Number(id))
	}
	return ids, nil
}

// setRequestType adds the request type and its issue type to the fields of a create.
// The service desk API could create a request too, but not with the correlation key.
func (o *object) setRequestType(ctx context.Context, e *edit, written value.Value) error {
	table, err := o.fields(ctx, []string{fieldRequestType})
	if err != nil {
		return err
	}
	it, err := o.requestType(ctx, cmp.Or(written.AsText(), o.desk.requestType))
	if err != nil {
		return err
	}
	f, exists := table[fieldRequestType]
	switch {
	case !exists:
		return o.Invalid(fieldRequestType, "the account cannot see the Request Type field; make it an agent of "+o.project)
	case !o.cloud && o.desk.requestTypeKey == "":
		return o.Invalid(fieldRequestType, "Data Center needs the request type key to create a request")
	}
	maps.Copy(e.table, table)
	e.fields[f.id] = cmp.Or(o.desk.requestTypeKey, it.ID)
	if e.fields[fieldIssueType] == nil {
		e.fields[fieldIssueType] = map[string]string{"id": it.IssueTypeID}
	}
	return nil
}

// nameField makes an error name a field as the binding does, not by its id.
func (c *connection) nameField(err error) {
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok || !c.service {
		return
	}
	for name, f := range c.customFields.Peek() {
		if f.id == e.Field {
			e.Field = name
			return
		}
	}
}
