package jirasim

import (
	"net/url"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// remoteLink is a link from an issue to a web page.
type remoteLink struct {
	id                   int
	globalID, title, url string
}

func (s *session) remoteLinkRef(is *issue, l remoteLink) object {
	return object{"id": l.id, "self": s.self("issue", is.key, "remotelink", strconv.Itoa(l.id))}
}

// saveRemoteLink adds a link, or replaces the one with the same global ID.
func saveRemoteLink(c *call, is *issue) (any, error) {
	var req struct {
		GlobalID string `json:"globalId"`
		Object   struct{ URL, Title string }
	}
	if err := c.decode(&req); err != nil {
		return nil, err
	}
	l := remoteLink{globalID: req.GlobalID, title: req.Object.Title, url: req.Object.URL}
	switch target, err := url.Parse(l.url); {
	case l.title == "":
		return nil, failField("title", "'Link Title' is required.")
	case length(l.title) > maxLine:
		return nil, failField("title", "'Link Title' must not exceed 255 characters.")
	case length(l.globalID) > maxLine:
		return nil, failField("globalId", "'Global ID' must not exceed 255 characters.")
	case err != nil || !target.IsAbs():
		return nil, failField("url", "Invalid 'URL'. Make sure you include the full URL (e.g. http://www.atlassian.com).")
	}
	entry := func(l remoteLink) logEntry {
		return logEntry{strconv.Itoa(l.id), `This issue links to "` + l.title + ` (Web Link)"`}
	}
	logged := &field{logName: "RemoteIssueLink"}
	i := slices.IndexFunc(is.remoteLinks, func(old remoteLink) bool { return l.globalID != "" && old.globalID == l.globalID })
	if i < 0 {
		l.id = c.nextID("remotelink")
		is.remoteLinks = append(is.remoteLinks, l)
		c.commit(is, c.changeItem(logged, nil, entry(l)))
		return simkit.Created(c.remoteLinkRef(is, l)), nil
	}
	old := is.remoteLinks[i]
	l.id, is.remoteLinks = old.id, slices.Clone(is.remoteLinks)
	is.remoteLinks[i] = l
	c.commit(is, c.changeItem(logged, entry(old), entry(l)))
	return c.remoteLinkRef(is, l), nil
}
