package syncpage

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/console/mapping"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// schedule is a connection's schedule as its form shows it.
type schedule struct {
	// Kind is "" for none, "quarter", "hourly", "daily", "between", or "custom" for one that only the file can express.
	Kind string
	// From and Until are hours. Until is the first one without syncing.
	From, Until int
	// Days is the last field of a cron expression.
	Days string
}

var scheduleDays = web.Options("*=every day", "MON-FRI=from Monday to Friday", "SAT,SUN=on Saturday and Sunday", "SUN=on Sunday")

func (s schedule) cron() string {
	times := map[string]string{"quarter": "*/15 *", "hourly": "0 *", "daily": fmt.Sprint("0 ", s.From), "between": fmt.Sprintf("* %d-%d", s.From, s.Until-1)}[s.Kind]
	if times == "" {
		return ""
	}
	return times + " * * " + s.Days
}

func parseSchedule(cron string) schedule {
	s, parts := schedule{From: 2, Until: 18, Days: "*"}, strings.Fields(cron)
	if cron == "" {
		return s
	}
	if len(parts) == 5 && web.HasOption(scheduleDays, parts[4]) {
		s.Days = parts[4]
		first, last, _ := strings.Cut(parts[1], "-")
		if hour, err := strconv.Atoi(first); err == nil {
			s.From = hour
		}
		if hour, err := strconv.Atoi(last); err == nil {
			s.Until = hour + 1
		}
		for _, s.Kind = range []string{"quarter", "hourly", "daily", "between"} {
			if s.cron() == cron {
				return s
			}
		}
	}
	s.Kind = "custom"
	return s
}

// describeSchedule returns the schedule in a connection's settings in words, or "" if it has none.
func describeSchedule(settings map[string]string) string {
	s := parseSchedule(settings["schedule"])
	if s.Kind == "" {
		return ""
	}
	text := map[string]string{
		"quarter": "every 15 minutes", "hourly": "every hour", "daily": fmt.Sprintf("at %d:00", s.From),
		"between": fmt.Sprintf("from %d:00 to %d:00", s.From, s.Until), "custom": "on the schedule " + settings["schedule"],
	}[s.Kind]
	if i := slices.IndexFunc(scheduleDays, func(o web.Option) bool { return o.Value == s.Days }); s.Kind != "custom" {
		text += " " + scheduleDays[i].Label
	}
	return "Syncs " + text + " (" + cmp.Or(settings["time_zone"], "UTC") + ")."
}

func hourOptions(first, last int) (options []web.Option) {
	for hour := first; hour <= last; hour++ {
		options = append(options, web.Option{Value: strconv.Itoa(hour), Label: fmt.Sprintf("%d:00", hour)})
	}
	return options
}

// readSchedule returns s with the values of the controls that a form has.
func readSchedule(form *web.Form, s schedule) schedule {
	s.Kind, s.Days = form.Get("kind"), cmp.Or(form.Get("days"), s.Days)
	if hour, err := strconv.Atoi(form.Get("from")); err == nil {
		s.From = hour
	}
	if hour, err := strconv.Atoi(form.Get("until")); err == nil {
		s.Until = hour
	}
	return s
}

// controls returns those that a schedule of this kind needs. settings are the connection's.
func (s schedule) controls(settings map[string]string) []web.Field {
	kinds := web.Options("=All the time", "quarter=Every 15 minutes", "hourly=Every hour", "daily=Once a day", "between=During certain hours")
	if parseSchedule(settings["schedule"]).Kind == "custom" {
		kinds = append(kinds, web.Option{Value: "custom", Label: "As in Entente's configuration: " + settings["schedule"]})
	}
	all := []web.Field{{Name: "kind", Label: "Sync", Value: s.Kind, Options: kinds}}
	switch s.Kind {
	case "":
		return all
	case "daily":
		all = append(all, web.Field{Name: "from", Label: "At", Value: strconv.Itoa(s.From), Options: hourOptions(0, 23)})
	case "between":
		all = append(all,
			web.Field{Name: "from", Label: "From", Value: strconv.Itoa(s.From), Options: hourOptions(0, 23)},
			web.Field{Name: "until", Label: "Until", Value: strconv.Itoa(s.Until), Options: hourOptions(1, 24)})
	}
	if s.Kind != "custom" {
		all = append(all, web.Field{Name: "days", Label: "Days", Value: s.Days, Options: scheduleDays})
	}
	return append(all, web.Field{Name: "time_zone", Label: "Time zone", Value: settings["time_zone"], List: "time-zones", Lazy: true, Help: "Such as Europe/Berlin. Empty means UTC."})
}

func (p *pages) schedule(r *web.Request, s *mapping.Sync) (web.Response, error) {
	var connection *adminv1.ConnectionInfo
	for _, side := range s.Sides {
		if side.Connection.Name == r.Query("connection") {
			connection = side.Connection
		}
	}
	if connection == nil {
		return nil, web.NotFoundf("the sync %s has no such system", s.Name)
	}
	chosen, title := parseSchedule(connection.Settings["schedule"]), s.Names.Connection(connection.Name)
	if r.Posted {
		chosen = readSchedule(r.Form, chosen)
	}
	if r.Posted && r.Get("save") != "" {
		if p.saveSchedule(r, connection, chosen); r.Valid() {
			return web.Redirect(s.Path()+"/settings", "Saved the schedule of "+title+"."), nil
		}
	}
	data := map[string]any{"Sync": s, "Connection": connection, "Controls": chosen.controls(connection.Settings)}
	return p.views.Page("schedule.html", "Schedule of "+title, data).WithForm(r.Form), nil
}

// saveSchedule saves a schedule, or marks the form.
func (p *pages) saveSchedule(r *web.Request, connection *adminv1.ConnectionInfo, s schedule) {
	settings := map[string]string{"schedule": s.cron(), "time_zone": r.Get("time_zone")}
	switch {
	case s.Kind == "custom":
		delete(settings, "schedule")
	case s.Kind == "between" && s.Until <= s.From:
		r.Fail("until", "choose a later hour")
		return
	case s.cron() == "":
		settings["time_zone"] = ""
	}
	list, err := p.api.ListConnections(r.Ctx, &adminv1.ListConnectionsRequest{})
	if err != nil {
		r.SetError(err)
		return
	}
	resp, err := p.api.SaveConnection(r.Ctx, &adminv1.SaveConnectionRequest{Name: connection.Name, Settings: settings, Revision: list.Revision, SkipTest: true})
	r.SetError(err)
	for _, problem := range resp.GetProblems() {
		if problem.Path == "time_zone" {
			r.Fail(problem.Path, "choose a time zone such as Europe/Berlin")
		} else {
			r.Reject(problem.Message)
		}
	}
}
