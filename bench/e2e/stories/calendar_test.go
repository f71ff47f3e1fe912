//go:build servers

package stories

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/caldav/caldavtest"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// meeting returns an event in Berlin's time zone. The times are like 20270111T0900.
func meeting(uid, title, start, end string, more ...string) string {
	lines := append([]string{
		"BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//Acme//Calendar//EN", "BEGIN:VEVENT", "UID:" + uid, "DTSTAMP:20270101T000000Z", "SUMMARY:" + title,
		"DTSTART;TZID=Europe/Berlin:" + start + "00", "DTEND;TZID=Europe/Berlin:" + end + "00",
	}, more...)
	return strings.Join(append(lines, "END:VEVENT", "END:VCALENDAR", ""), "\n")
}

// showCalendar adds a calendar's events to the account.
func (s *story) showCalendar(name string, c *caldavtest.Calendar) {
	var rows [][]string
	for _, text := range c.Entries() {
		_, event, _ := strings.Cut(text, "BEGIN:VEVENT")
		rows = append(rows, lists.Map([]string{"DTSTART", "SUMMARY", "LOCATION", "RRULE", "EXDATE"}, func(property string) string {
			match := regexp.MustCompile(`(?m)^` + property + `(?:;[^:]*)?:(.*)$`).FindStringSubmatch(event)
			if match == nil {
				return ""
			}
			return match[1]
		}))
	}
	s.section("What people see in %s", name)
	s.table([]string{"Start", "Title", "Place", "Repeats", "Except"}, rows)
}

func TestTwoCalendarsStayTheSame(t *testing.T) {
	s := newStory(t, "calendars-radicale-xandikos.md")
	office, workshop := caldavtest.Radicale(t).NewCalendar("office"), caldavtest.Xandikos(t).NewCalendar("workshop")
	s.begin("Two calendars", "Acme's office has its calendar on Radicale, and its workshop on Xandikos. Each wants to see and change the other's appointments.")
	office.Put("planning.ics", meeting("planning", "Weekly planning", "20270111T0900", "20270111T1000", "RRULE:FREQ=WEEKLY", "LOCATION:Room 1"))
	workshop.Put("inspection.ics", meeting("inspection", "Safety inspection", "20270113T1400", "20270113T1600"))
	agent := rig.Up(t, binary, "--site", "acme")
	s.companies, s.agents.APIs = []*site{{Company: &day.Company{Agent: agent, API: agent.API()}, t: t, company: "acme"}}, append(s.agents.APIs, agent.API())
	for name, c := range map[string]*caldavtest.Calendar{"office": office, "workshop": workshop} {
		secret := filepath.Join(t.TempDir(), "password")
		rig.WriteFile(t, secret, c.Password)
		agent.Entente("sync", "connect", name, "--connector", "caldav", "--url", c.URL, "--username", c.Username, "--secret-file", secret)
	}
	s.run(agent, "sync", "create", "office:office", "workshop:workshop", "--existing", "copy")
	edit := func(c *caldavtest.Calendar, uid string, oldNew ...string) {
		name, _ := c.Find(uid)
		c.Edit(name, oldNew...)
	}

	s.day("The week")
	s.do("The office invites to a visit of the supplier on Thursday.", func() {
		office.Put("visit.ics", meeting("visit", "Visit of Müller & Söhne", "20270114T1100", "20270114T1200", "LOCATION:Gate 2"))
	})
	s.do("The workshop moves that visit to the afternoon, while the office changes its place.", func() {
		edit(workshop, "visit", "T110000", "T150000", "T120000", "T160000")
		edit(office, "visit", "Gate 2", "Main entrance")
	})
	s.do("The workshop cancels the planning of January 18.", func() {
		edit(workshop, "planning", "RRULE:FREQ=WEEKLY", "RRULE:FREQ=WEEKLY\nEXDATE;TZID=Europe/Berlin:20270118T090000")
	})
	s.do("The office deletes the safety inspection.", func() {
		name, _ := office.Find("inspection")
		office.Delete(name)
	})
	s.showCalendar("the office", office)
	s.showCalendar("the workshop", workshop)
	s.account.WriteString(s.showAdministration())

	s.section("A difference that nobody has chosen")
	s.account.WriteString("\nSomebody pauses the sync and forgets it. The office then renames the planning.\n")
	agent.Entente("sync", "pause", "--all")
	edit(office, "planning", "Weekly planning", "Monday meeting")
	s.run(agent, "verify")
	s.compare(s.account.String())
}
