package fieldtable

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// newTable returns a table of the ticket pact with a column for each list of local fields. One column gets the agreement.
func newTable(t *testing.T, columns ...[]*adminv1.LocalField) *Table {
	_, terms, err := builtin.Pact(builtin.Ticket, "tickets", "acme")
	if err != nil {
		t.Fatal(err)
	}
	table := &Table{Sync: &Agreement{Site: "acme", Terms: terms}, Terms: terms}
	for i, fields := range columns {
		name := string(rune('a' + i))
		table.Columns = append(table.Columns, &Column{Title: name, System: name, Draft: &adminv1.EditDraftResponse{LocalFields: fields}})
	}
	if len(columns) == 1 {
		table.Columns = append(table.Columns, &Column{Title: "Agreed"})
	}
	return table
}

func local(label, kind string, options ...string) *adminv1.LocalField {
	f := &adminv1.LocalField{Name: "cf_" + label, Label: label, Kind: kind}
	for _, o := range options {
		value, text, _ := strings.Cut(o+"="+o, "=")
		text, _, _ = strings.Cut(text, "=")
		f.Options = append(f.Options, &adminv1.ValueChoice{Value: value, Label: text})
	}
	return f
}

func with(f *adminv1.LocalField, edit func(*adminv1.LocalField)) *adminv1.LocalField {
	edit(f)
	return f
}

func readOnly(f *adminv1.LocalField) { f.ReadOnly = true }

func describe(e Edits) string {
	var all []string
	for _, system := range []string{"a", "b"} {
		for _, edit := range e[system] {
			kind := strings.ToLower(strings.TrimPrefix(edit.Kind.String(), "KIND_"))
			all = append(all, strings.Join(strings.Fields(fmt.Sprint(system, " ", kind, " ", edit.Key, " ", edit.Value)), " "))
		}
	}
	return strings.Join(all, "; ")
}

func TestAddFieldDerivesThePact(t *testing.T) {
	isType := func(f *adminv1.LocalField) { f.Extra = "type" }
	for want, picks := range map[string][]*adminv1.LocalField{
		"order_number: {type: text}":                {local("Order number", "text"), local("External ID", "text")},
		"title_2: {type: text}":                     {local("Title", "text"), local("Name", "text")},
		"cf: {type: bool}":                          {local("番号", "bool"), local("Flag", "bool")},
		"cause: {type: richtext}":                   {local("Cause", "text"), local("Cause", "richtext")},
		"renewal: {type: date}":                     {local("Renewal", "date"), local("At", "datetime")},
		"seats: {type: decimal}":                    {local("Seats", "number"), local("Cost", "number")},
		"approver: {type: person, share: [email]}":  {local("Approver", "person"), local("Owner", "person")},
		"same: {type: text}":                        {local("Same", "enum", "x", "z"), local("Same", "enum", "z", "x")},
		"free: {type: text}":                        {local("Free", "enum", "x", "z"), local("Text", "text")},
		"plan: {type: enum, values: [Basic, Gold]}": {local("Plan", "enum", "Basic", "Gold"), local("Tier", "enum", "Low", "High")},
		"code: {type: enum, values: [Low, High]}":   {local("Code", "enum", "1=Low", "2=High"), local("Text", "text")},
		"offer: {type: enum, values: [x, z]}":       {local("Offer", "enum", "x", "z")},
		"team: {type: text}":                        {with(local("Team", "enum", "x"), func(f *adminv1.LocalField) { f.Named = true })},
		"sla: {type: text, writers: [acme]}":        {with(local("SLA", "enum", "met"), readOnly)},
		"type: {type: enum, values: [task, bug,":    {with(local("Kind", "enum", "x"), isType), with(local("Tracker", "enum", "z"), isType)},
	} {
		table := newTable(t, slices.Collect(slices.Chunk(picks, 1))...)
		c, err := table.AddField(picks, Both)
		if err != nil {
			t.Fatalf("%s: %v", want, err)
		}
		if file := string(pactfile.Format(c.Terms)); !strings.Contains(file, "\n  "+want) || c.Terms.Validate() != nil {
			t.Errorf("want %s in\n%s\n%v", want, file, c.Terms.Validate())
		}
		if _, changed := table.Terms.Field(crdt.Field(c.Field)); changed {
			t.Errorf("%s: the table's own terms have changed", want)
		}
	}
}

func TestAddFieldSetsDirections(t *testing.T) {
	text, fixed := local("x", "text"), with(local("y", "text"), readOnly)
	for _, test := range []struct {
		picks []*adminv1.LocalField
		flow  Flow
		want  string
	}{
		{[]*adminv1.LocalField{text, text}, Both, "a local_field cf_x; b local_field cf_x"},
		{[]*adminv1.LocalField{text, text}, Left, "a local_field cf_x; a rule_key direction receive; b local_field cf_x; b rule_key direction send"},
		{[]*adminv1.LocalField{text, fixed}, Both, "a local_field cf_x; a rule_key direction receive; b local_field cf_y"},
		{[]*adminv1.LocalField{text}, Right, "a local_field cf_x; a rule_key direction send"},
	} {
		c, err := newTable(t, slices.Collect(slices.Chunk(test.picks, 1))...).AddField(test.picks, test.flow)
		if err != nil || describe(c.Edits) != test.want {
			t.Errorf("got %q, %v, want %q", describe(c.Edits), err, test.want)
		}
	}
	picks := []*adminv1.LocalField{text, fixed}
	if _, err := newTable(t, picks[:1], picks[1:]).AddField(picks, Right); err == nil {
		t.Error("a direction that is impossible was reversed")
	}
}

func TestOnlyFittingFieldsAreOffered(t *testing.T) {
	left := []*adminv1.LocalField{local("text", "text"), local("used", "text"), local("lonely", "money"), with(local("sla", "text"), readOnly)}
	right := []*adminv1.LocalField{local("rich", "richtext"), local("number", "number"), with(local("fixed", "text"), readOnly)}
	table := newTable(t, left, right)
	table.Columns[0].Draft.Rules = []*adminv1.FieldRule{{Field: "title", LocalFields: []string{"cf_used"}}}
	for want, picks := range map[string][]*adminv1.LocalField{"text sla": nil, "rich fixed": left[:1], "rich": left[3:]} {
		var got []string
		for _, f := range table.Candidates(picks) {
			got = append(got, f.Label)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("after %v: got %v, want %s", picks, got, want)
		}
	}
	for _, picks := range [][]*adminv1.LocalField{{left[0], right[1]}, {left[1], right[0]}, {left[0]}} {
		if _, err := table.AddField(picks, Both); err == nil {
			t.Errorf("added %v", picks)
		}
	}
}

// statusTable has two systems. Each row is a value of the pact, followed by the local ones. The first is written.
func statusTable(t *testing.T) (*Table, Row) {
	table := newTable(t, nil, nil)
	for i, rows := range [][]string{{"open new pending", "done solved"}, {"open todo backlog", "in_progress doing hold", "done done"}} {
		rule := &adminv1.FieldRule{Field: "status", Source: "x", LocalFields: []string{"status"}, Directions: []string{both, send, receive}}
		for _, row := range rows {
			values := strings.Fields(row)
			rule.Receive = append(rule.Receive, &adminv1.ValueRow{From: &adminv1.ValueChoice{Value: values[0]}, To: values[1]})
			for _, v := range values[1:] {
				rule.Send = append(rule.Send, &adminv1.ValueRow{From: &adminv1.ValueChoice{Value: v, Label: v}, To: values[0]})
			}
		}
		table.Columns[i].Draft.Rules = []*adminv1.FieldRule{rule}
	}
	row, _ := table.Row("status")
	return table, row
}

func TestFindingAppearsOnceWithTheSystemsName(t *testing.T) {
	_, row := statusTable(t)
	cell := row.Cells[0]
	cell.Title, cell.Label, cell.Rule.LocalFields = "Redmine", "Status", []string{"status"}
	cell.Draft.Source = "fields: {status: {map: {open: [New, Feedback], done: Feedback}}}"
	cell.Draft.LocalFields = []*adminv1.LocalField{{Name: "status", Options: []*adminv1.ValueChoice{{Value: "New"}}}}
	for _, path := range []string{"/fields/status/map/open/1", "/fields/status/map/done"} {
		cell.Draft.Errors = append(cell.Draft.Errors, &adminv1.Problem{Code: "binding.local_field", Path: path, Message: "the agent's words about " + path})
	}
	if got := cell.Errors(); len(got) != 1 || got[0].Message != `Redmine has no value "Feedback" for Status` {
		t.Errorf("got %v", got)
	}
}

func TestLabelHasOnlyARemarkThatSaysMore(t *testing.T) {
	fields := []*adminv1.LocalField{{Name: "Description", Label: "Description"}, {Name: "content", Label: "Description"}}
	if got := Label(fields, "Description") + ", " + Label(fields, "content"); got != "Description, Description (content)" {
		t.Errorf("got %s", got)
	}
}

func TestNamesake(t *testing.T) {
	_, row := statusTable(t)
	pair := row.Pairs()[0]
	done := pair.Namesake("Done")
	if done.GetValue() != "done" {
		t.Fatalf("got %v", done)
	}
	if done.Category = "closed"; pair.Namesake("Done") != nil {
		t.Error("a final status is suggested")
	}
}

func TestValuesHideThePact(t *testing.T) {
	table, row := statusTable(t)
	pair := row.Pairs()[0]
	want := []Line{{"new", "todo", Both}, {"pending", "todo", Right}, {"new", "backlog", Left}, {"solved", "done", Both}, {"", "doing, hold", Left}}
	if got := pair.Lines(); !slices.Equal(got, want) || row.Gaps() != 2 {
		t.Errorf("got %v with %d gaps, want %v with 2", got, row.Gaps(), want)
	}
	for _, test := range []struct {
		pair           Pair
		from, to, want string
	}{
		{pair, "pending", "hold", "a send_value pending open/a/pending; b receive_value open/a/pending hold"},
		{pair, "pending", "todo", ""},
		{pair, "pending", "", "a send_value pending"},
		{pair.Reversed(), "done", "new", "a receive_value done/b/done new; b send_value done done/b/done"},
	} {
		c := table.Map(test.pair, test.from, test.to)
		if describe(c.Edits) != test.want || c.Terms != nil {
			t.Errorf("%s to %s: got %q and the terms %v, want %q", test.from, test.to, describe(c.Edits), c.Terms, test.want)
		}
	}
}

// The source's rules stay as they are, so the changes that it has sent already get the new counterpart.
func TestCorrectedPairChangesOnlyTheReceiver(t *testing.T) {
	table, row := statusTable(t)
	const own = "open/a/pending"
	source, receiver := row.Cells[0].Rule, row.Cells[1].Rule
	source.Send = slices.Insert(source.Send, 1, &adminv1.ValueRow{From: source.Send[1].From, To: own})
	pair := row.Pairs()[0]
	if got := pair.Target("pending"); got != "todo" {
		t.Errorf("without a row for the pair, pending arrives as %q, want todo", got)
	}
	receiver.Receive = append(receiver.Receive, &adminv1.ValueRow{From: &adminv1.ValueChoice{Value: own}, To: "hold"})
	for to, want := range map[string]string{
		"doing": "b receive_value " + own + " doing", "todo": "b receive_value " + own + " todo", "": "a send_value pending; b receive_value " + own,
	} {
		if got := describe(table.Map(pair, "pending", to).Edits); got != want {
			t.Errorf("pending to %q: got %q, want %q", to, got, want)
		}
	}
}

func TestAddValue(t *testing.T) {
	table, row := statusTable(t)
	for _, test := range []struct{ a, b, values, edits string }{
		{"pending", "hold", "open in_progress waiting done", "a send_value pending waiting; b send_value hold waiting"},
		{"new", "backlog", "open in_progress done backlog", "a receive_value backlog new; b send_value backlog backlog"},
	} {
		c, err := table.AddValue(row, map[string]string{"a": test.a, "b": test.b})
		if err != nil {
			t.Fatal(err)
		}
		if status, _ := c.Terms.Field("status"); strings.Join(status.Values, " ") != test.values || describe(c.Edits) != test.edits {
			t.Errorf("%s and %s: got %v and %q", test.a, test.b, status.Values, describe(c.Edits))
		}
	}
	if _, err := table.AddValue(row, map[string]string{"a": "solved", "b": "todo"}); err == nil {
		t.Error("added a value for two that have their own")
	}
}

func TestTextCanNamePeopleAndOrganizations(t *testing.T) {
	requestor, text := local("Requestor", "person"), local("Customer", "text")
	organizations := with(local("Organizations", "set"), func(f *adminv1.LocalField) { f.Named = true })
	if got := newTable(t, []*adminv1.LocalField{requestor}, nil).Candidates(nil); len(got) != 1 {
		t.Errorf("got the candidates %v, want the person although the other system has no field for it", got)
	}
	for _, source := range []*adminv1.LocalField{requestor, organizations} {
		picks := []*adminv1.LocalField{text, source}
		c, err := newTable(t, picks[:1], picks[1:]).AddField(picks, Both)
		if err != nil {
			t.Fatal(err)
		}
		want := "a local_field cf_Customer; a rule_key direction receive; b local_field " + source.Name + "; b rule_key direction send"
		if got := describe(c.Edits); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
