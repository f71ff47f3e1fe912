package day

import (
	"maps"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestOracleFindsPlantedFaults(t *testing.T) {
	const jira, serviceNow = 0, 1
	set := func(site int, field, value string) func(*story, *Snapshot) {
		return func(_ *story, now *Snapshot) { now[site][0].Fields[field] = value }
	}
	// edited is a person's edit at one site, the value that the other site ends with, and the edits before it.
	edited := func(site int, field, value, other string, earlier ...string) func(*story, *Snapshot) {
		return func(s *story, now *Snapshot) {
			a := actor{story: s, site: site}
			for _, value := range append(earlier, value) {
				a.record(field, value)
			}
			now[site][0].Fields[field], now[1-site][0].Fields[field] = value, other
		}
	}
	comment := func(internal bool, copies int) func(*story, *Snapshot) {
		return func(s *story, now *Snapshot) {
			s.entries = []entry{{marker: "c2c", site: jira, internal: internal}}
			now[jira][0].Comments = []simkit.Comment{{Text: "c2c srv0", Internal: internal}}
			for range copies {
				now[serviceNow][0].Comments = append(now[serviceNow][0].Comments, simkit.Comment{Text: "Ada (acme): c2c srv0", Internal: true})
			}
		}
	}
	// corrected is a corrected comment, and the texts that follow its first copy.
	corrected := func(texts ...string) func(*story, *Snapshot) {
		return func(s *story, now *Snapshot) {
			comment(false, 1)(s, now)
			s.entries[0].corrections, now[jira][0].Comments[0].Text = 1, "c2c srv1"
			for _, text := range texts {
				now[serviceNow][0].Comments = append(now[serviceNow][0].Comments, simkit.Comment{Text: text, Internal: true})
			}
		}
	}
	for name, test := range map[string]struct {
		change func(*story, *Snapshot)
		want   Kind
	}{
		"nothing happens": {func(*story, *Snapshot) {}, ""},
		"a copy reaches the customer": {func(s *story, now *Snapshot) {
			comment(false, 1)(s, now)
			now[serviceNow][0].Comments[0].Internal = false
		}, Leaked},
		"a status moves by itself":      {set(jira, fieldStatus, "To Do"), Undone},
		"an assignee disappears":        {set(serviceNow, fieldAssignee, ""), Undone},
		"a resolution arrives":          {edited(jira, fieldStatus, "Done", "Resolved"), ""},
		"a resolution is missing":       {edited(jira, fieldStatus, "Done", "On Hold"), Lost},
		"a review leaves a hold alone":  {edited(jira, fieldStatus, "In Review", "On Hold"), ""},
		"a review ends a hold":          {edited(jira, fieldStatus, "In Review", "In Progress"), Undone},
		"a new start ends a hold":       {edited(jira, fieldStatus, "In Progress", "In Progress", "To Do"), ""},
		"a reopening ends a hold":       {edited(jira, fieldStatus, "In Progress", "In Progress", "Done"), ""},
		"a new start is missing":        {edited(jira, fieldStatus, "In Progress", "New", "To Do"), Lost},
		"work and a review end a hold":  {edited(jira, fieldStatus, "In Review", "In Progress", "In Progress"), Undone},
		"a known person stays":          {edited(jira, fieldAssignee, "alice", Profiles()["servicenow"].Contractor, "bob"), ""},
		"a colleague stays at home":     {edited(jira, fieldAssignee, "alice", "sam@example.com"), ""},
		"a colleague clears the other":  {edited(jira, fieldAssignee, "alice", ""), Undone},
		"a priority arrives":            {edited(jira, fieldPriority, "Lowest", "4 - Low"), ""},
		"a priority arrives as another": {edited(jira, fieldPriority, "Highest", "2 - High"), Lost},
		"a title is missing":            {edited(jira, fieldTitle, "New t1t", "Printer t1t"), Lost},
		"a comment arrives":             {comment(false, 1), ""},
		"a comment is missing":          {comment(false, 0), Lost},
		"a comment arrives twice":       {comment(false, 2), Doubled},
		"a correction arrives":          {corrected("Correction: c2c srv1"), ""},
		"a correction is missing":       {corrected(), Lost},
		"a correction is not marked":    {corrected("c2c srv1"), Doubled},
		"a correction arrives twice":    {corrected("Correction: c2c srv1", "Correction: c2c srv1"), Doubled},
		"a rule refuses a status":       {edited(jira, fieldStatus, "To Do", "In Progress"), ""},
		"a refusal undoes the edit": {func(s *story, now *Snapshot) {
			edited(jira, fieldStatus, "To Do", "In Progress")(s, now)
			now[jira][0].Fields[fieldStatus] = "In Progress"
		}, Undone},
		"a known person does not arrive": {edited(jira, fieldAssignee, "bob", "sam@example.com"), Lost},
		"a note stays":                   {comment(true, 0), ""},
		"a note arrives":                 {comment(true, 1), Leaked},
		"the copy is missing":            {func(_ *story, now *Snapshot) { now[serviceNow] = nil }, Lost},
		"there are two copies":           {func(_ *story, now *Snapshot) { now[serviceNow] = append(now[serviceNow], now[serviceNow][0]) }, Doubled},
		"a private ticket has a copy":    {func(s *story, _ *Snapshot) { s.private = true }, Leaked},
		"a file is damaged": {func(s *story, now *Snapshot) {
			s.entries = []entry{{marker: "f2f", site: serviceNow, content: []byte("all")}}
			now[serviceNow][0].Files = []simkit.File{{Name: "f2f.log", Content: []byte("all")}}
			now[jira][0].Files = []simkit.File{{Name: "f2f.log", Content: []byte("al")}}
		}, Lost},
		"a note's file reaches the customer": {func(s *story, now *Snapshot) {
			s.entries = []entry{{marker: "f2f", site: jira, content: []byte("all")}}
			now[jira][0].Files = []simkit.File{{Name: "f2f.log", Content: []byte("all")}}
			now[serviceNow][0].Files = now[jira][0].Files
		}, Leaked},
	} {
		t.Run(name, func(t *testing.T) {
			s := &story{marker: "t1t"}
			o := oracle{profiles: [2]Profile{Profiles()["jira"], Profiles()["servicenow"]}, stories: []*story{s}}
			o.profiles[serviceNow].Staff = []string{"sam@example.com"}
			var now Snapshot
			for site, fields := range []map[string]string{
				{fieldTitle: "Printer t1t", fieldStatus: "In Progress", fieldPriority: "Medium"},
				{fieldTitle: "Printer t1t", fieldStatus: "On Hold", fieldPriority: "3 - Moderate", fieldAssignee: "sam@example.com"},
			} {
				s.settled[site] = Ticket{Ticket: simkit.Ticket{Key: "1", Fields: fields}}
				now[site] = []Ticket{{Ticket: simkit.Ticket{Key: "1", Fields: maps.Clone(fields)}}}
			}
			test.change(s, &now)
			got := o.check(now)
			if test.want == "" && len(got) > 0 || test.want != "" && (len(got) != 1 || got[0].Kind != test.want) {
				t.Errorf("got %v, want %q", got, test.want)
			}
		})
	}
}
