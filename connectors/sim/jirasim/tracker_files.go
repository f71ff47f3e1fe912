package jirasim

import (
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// AttachFile implements simkit.FileKeeper. In a service project, a public comment shows the file.
func (s *Site) AttachFile(key connectors.Key, f simkit.File) error {
	c := s.newSession(s.person, "")
	is := c.visibleIssue(string(key))
	if is == nil {
		return c.issueNotFound()
	}
	files := []*attachment{{name: f.Name, media: "application/octet-stream", content: f.Content}}
	c.attach(is, files[0])
	if is.project.deskID == "" {
		return nil
	}
	body, err := c.fileCommentBody("", files)
	if err != nil {
		return err
	}
	c.saveNote(comments, is, &note{body: body, files: files, properties: object{publicCommentProperty: object{"internal": false}}})
	return nil
}

// Files implements simkit.FileKeeper.
func (s *Site) Files(key connectors.Key) []simkit.File {
	is := s.newSession(s.person, "").visibleIssue(string(key))
	if is == nil {
		return nil
	}
	return each(is.attachments, func(a *attachment) simkit.File { return simkit.File{Name: a.name, Content: a.content} })
}
