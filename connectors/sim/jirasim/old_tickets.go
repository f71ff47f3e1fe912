package jirasim

import (
	"maps"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// CopyTicket implements simkit.Archive.
func (s *Site) CopyTicket(original connectors.Key, title string) {
	from, now := s.byRef[string(original)], s.server.Now().UTC().Truncate(time.Millisecond)
	from.project.lastNumber++
	is := &issue{id: s.nextID("issue"), number: from.project.lastNumber, project: from.project, values: maps.Clone(from.values)}
	is.key, is.properties = from.project.key+"-"+strconv.Itoa(is.number), from.properties
	is.values["summary"], is.values["created"], is.values["updated"] = title, now, now
	if is.values["resolutiondate"] != nil {
		is.values["resolutiondate"] = now
	}
	s.issues = append(s.issues, is)
	s.byRef[is.key], s.byRef[strconv.Itoa(is.id)] = is, is
	if s.server.SearchLag > 0 { // otherwise search reads the issue itself, which saves a copy
		(&session{Site: s, now: now}).index(is)
	}
}
