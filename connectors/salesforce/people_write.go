package salesforce

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// rowWrite is the part of a person's write that concerns one row.
type rowWrite struct {
	part   *object
	write  connectors.Write
	result *connectors.WriteResult
}

// Write implements connectors.Sink. A person's first row gets all fields that it has. The other rows get the opt-out.
// If they have the same name, they also get a new address, so that they stay one person, and a delete removes them too.
func (o *people) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	results := make([]connectors.WriteResult, len(ws))
	for start := 0; start < len(ws); start += batchSize {
		end := min(start+batchSize, len(ws))
		if err := o.writeChunk(ctx, ws[start:end], results[start:end]); err != nil {
			for i := start; i < end; i++ {
				results[i].Err = connectors.NotWritten(err)
			}
		}
	}
	return results
}

// writeChunk fills in results, or returns an error before it has sent any write.
func (o *people) writeChunk(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult) error {
	var keys []connectors.Key
	var addresses []string
	direct := map[connectors.Key]connectors.Key{} // the only row to write, for people who were just read
	for _, w := range ws {
		_, setsAddress := w.Fields[fieldEmail]
		_, setsOptOut := w.Fields[fieldOptOut]
		switch seen := o.sightings.get(w.Key); {
		case w.Kind == connectors.WriteCreate:
			addresses = append(addresses, addressOf(w))
		case w.Kind == connectors.WriteUpdate && !setsAddress && !setsOptOut && o.env.Now().Sub(seen.at) < scopeTTL:
			direct[w.Key] = seen.first
		default:
			keys = append(keys, w.Key)
		}
	}
	x, err := o.index(ctx, nil, keys, addresses...)
	if err != nil {
		return err
	}
	if err := o.loadCompanyNames(ctx, ws); err != nil {
		return err
	}
	for _, part := range o.parts() {
		part.pace.wake(o.env.Now())
	}
	var first, second []rowWrite
	var spread []int // the writes whose opt-out goes to further rows
	for i, w := range ws {
		main, others, err := o.plan(ctx, x, w, direct[w.Key])
		if err != nil {
			results[i].Err = connectors.NotWritten(err)
			continue
		}
		main.result = &results[i]
		for j := range others {
			others[j].result = &results[i]
		}
		if w.Kind == connectors.WriteDelete { // a retry finds the person only while the first row exists
			first, second = append(first, others...), append(second, main)
			continue
		}
		if first, second = append(first, main), append(second, others...); len(others) > 0 && w.Fields[fieldOptOut].AsBool() {
			spread = append(spread, i)
		}
	}
	o.send(ctx, first, false)
	o.send(ctx, second, true)
	for i, w := range ws {
		switch {
		case results[i].Err != nil:
		case w.Kind == connectors.WriteCreate:
			o.addresses.Put(string(results[i].Key), addressOf(w))
		default:
			results[i].Key = w.Key
		}
	}
	o.verifyOptOuts(ctx, spread, results)
	return nil
}

// loadCompanyNames reads the names of the accounts of all new leads at once, so that adapt needs no call for each.
func (o *people) loadCompanyNames(ctx context.Context, ws []connectors.Write) error {
	var accounts []string
	for _, w := range ws {
		if account := w.Fields[fieldAccount].AsText(); w.Kind == connectors.WriteCreate && w.Fields[fieldCompany].IsNull() && idSyntax.MatchString(account) {
			accounts = append(accounts, account)
		}
	}
	if len(accounts) < 2 || o.creates != o.leads {
		return nil
	}
	_, err := o.leads.directoryOf("Account").Names(ctx, accounts)
	return err
}

func addressOf(w connectors.Write) string {
	return strings.ToLower(strings.TrimSpace(w.Fields[fieldEmail].AsText()))
}

// plan returns the write to a person's first row, and those to the others. If only is set, it is the one row to write.
func (o *people) plan(ctx context.Context, x *personIndex, w connectors.Write, only connectors.Key) (main rowWrite, others []rowWrite, err error) {
	p := x.personOf(w.Key)
	switch {
	case only != "":
		w.Key = only
		main, err = o.adapt(ctx, o.partOf(only), w)
		return main, nil, err
	case w.Kind == connectors.WriteCreate && slices.ContainsFunc(x.byAddress[addressOf(w)], row.isLive):
		e := o.Failure("create", connectors.ClassInvalid, fieldEmail, "a lead or a contact already has this address")
		e.Taken = true // the next poll lists that person
		return main, nil, e
	case w.Kind == connectors.WriteCreate:
		main, err = o.adapt(ctx, o.creates, w)
		return main, nil, err
	case w.Kind != connectors.WriteUpdate && w.Kind != connectors.WriteDelete:
		return main, nil, o.Rejected(w.Kind.String(), string(w.Collection), "comments and files do not sync with scope.with_leads")
	case p == nil || p.key() != w.Key:
		return main, nil, o.NotFound(w.Kind.String(), "the record does not exist or is outside the scope")
	}
	for _, r := range p.rows[1:] {
		fields := map[string]value.Value{}
		isSame := r.hasNameOf(p.rows[0])
		if v, set := w.Fields[fieldEmail]; set && isSame && addressOf(w) != r.address() && !v.IsNull() {
			fields[fieldEmail] = v
		}
		if v, set := w.Fields[fieldOptOut]; set && v.AsBool() != r.isOptedOut() {
			fields[fieldOptOut] = v
		}
		if len(fields) > 0 || w.Kind == connectors.WriteDelete && isSame {
			others = append(others, rowWrite{part: o.partOf(r.key()), write: connectors.Write{Kind: w.Kind, Key: r.key(), Fields: fields, Quiet: w.Quiet}})
		}
	}
	w.Key = p.rows[0].key()
	main, err = o.adapt(ctx, o.partOf(w.Key), w)
	return main, others, err
}

// adapt returns a write for one of the two objects. It leaves out the fields that only the other has, except that a Lead
// without a company gets the name of the account.
func (o *people) adapt(ctx context.Context, part *object, w connectors.Write) (rowWrite, error) {
	foreign, err := o.foreignFields(ctx, part)
	if err != nil {
		return rowWrite{}, err
	}
	fields := map[string]value.Value{}
	for name, v := range w.Fields {
		if root, _, _ := strings.Cut(name, "."); !slices.Contains(foreign, root) {
			fields[o.nameIn(part, name)] = v
		}
	}
	_, setsCompany := fields[fieldCompany]
	lacksCompany := !setsCompany || w.Kind == connectors.WriteCreate && fields[fieldCompany].IsNull()
	if account := w.Fields[fieldAccount].AsText(); part == o.leads && lacksCompany && idSyntax.MatchString(account) {
		names, err := part.directoryOf("Account").Names(ctx, []string{account})
		if err != nil {
			return rowWrite{}, err
		}
		fields[fieldCompany] = schema.Text(names[account])
	}
	w.Fields = fields
	return rowWrite{part: part, write: w}, nil
}

// send performs the writes whose person has no error yet. followsOthers means that a part of each write may have taken effect.
func (o *people) send(ctx context.Context, writes []rowWrite, followsOthers bool) {
	for _, part := range o.parts() {
		due := lists.Filter(writes, func(w rowWrite) bool { return w.part == part && w.result.Err == nil })
		for i, result := range part.Write(ctx, lists.Map(due, func(w rowWrite) connectors.Write { return w.write })) {
			w := due[i].write
			result.Err = httpx.Amend(result.Err, func(e *connectors.Error) {
				if strings.Contains(e.Message, codeConverted) { // the next attempt finds the contact
					e.Class = connectors.ClassUnavailable
				}
				if e.Field = o.nameFrom(part, e.Field); !followsOthers || w.Kind == connectors.WriteDelete {
					return
				}
				if e.Class != connectors.ClassInvalid && e.Class != connectors.ClassDenied {
					e.Class = connectors.ClassAmbiguous
					return
				}
				e.Message = "in " + string(w.Key) + ", which has the same address: " + e.Message
				if _, written := w.Fields[e.Field]; !written {
					e.Field = lists.SortedKeys(w.Fields)[0]
				}
			})
			if due[i].result.Err == nil {
				*due[i].result = result
			}
		}
	}
}

// verifyOptOuts fails those of the chosen results whose person still has a row without the opt-out, as when a flow clears
// it. Otherwise the agent would write it forever.
func (o *people) verifyOptOuts(ctx context.Context, chosen []int, results []connectors.WriteResult) {
	chosen = lists.Filter(chosen, func(i int) bool { return results[i].Err == nil })
	x, err := o.index(ctx, nil, lists.Map(chosen, func(i int) connectors.Key { return results[i].Key }))
	if err != nil {
		return // the agent's next read shows it
	}
	for _, i := range chosen {
		if p := x.personOf(results[i].Key); p != nil {
			if rest := lists.Without(p.rows, row.isOptedOut); len(rest) > 0 {
				results[i].Err = o.Rejected("update", fieldOptOut, "Salesforce accepted the opt-out of "+rest[0].id()+", but did not keep it; check the org's flows and triggers")
			}
		}
	}
}

// A campaign member is either a Lead or a Contact. With Scope.WithLeads, its field ContactId has the key of the person.
const (
	fieldMemberContact = "ContactId"
	fieldMemberLead    = "LeadId"
)

// setMembers puts the keys of people into records of campaign members. It leaves out a person who has no address,
// and therefore cannot be shared.
func (o *people) setMembers(ctx context.Context, records []*connectors.Record, rows []row) error {
	members := map[connectors.Key]connectors.Key{}
	for _, r := range rows {
		if members[r.key()] = connectors.Key(r.text(fieldMemberContact)); members[r.key()] == "" {
			members[r.key()] = connectors.Key(r.text(fieldMemberLead))
		}
	}
	x, err := o.index(ctx, nil, lists.Map(records, func(rec *connectors.Record) connectors.Key { return members[rec.Key] }))
	if err != nil {
		return err
	}
	for _, rec := range records {
		key := members[rec.Key]
		if p := x.personOf(key); p != nil {
			if key = p.key(); p.rows[0].address() == "" {
				key = ""
			}
		}
		rec.Fields[fieldMemberContact] = schema.Text(string(key))
	}
	return nil
}

// resolveMembers returns writes of campaign members in which the key of each person is replaced by the id of the person's first row.
func (o *people) resolveMembers(ctx context.Context, ws []connectors.Write) ([]connectors.Write, error) {
	keyOf := func(w connectors.Write) connectors.Key { return connectors.Key(w.Fields[fieldMemberContact].AsText()) }
	x, err := o.index(ctx, nil, lists.Map(ws, keyOf))
	if err != nil {
		return nil, err
	}
	return lists.Map(ws, func(w connectors.Write) connectors.Write {
		p := x.personOf(keyOf(w))
		if p == nil { // Salesforce explains what is wrong with the id
			return w
		}
		w.Fields = maps.Clone(w.Fields)
		if delete(w.Fields, fieldMemberContact); p.rows[0].isLead() {
			w.Fields[fieldMemberLead] = value.Text(p.rows[0].id())
		} else {
			w.Fields[fieldMemberContact] = value.Text(p.rows[0].id())
		}
		return w
	}), nil
}
