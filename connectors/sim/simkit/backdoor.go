package simkit

import (
	"time"

	"github.com/entente-sync/entente/connectors"
)

// Backdoor is a Tracker whose data can be changed as if in the vendor's database. Use it through [Server.Tamper].
// Its methods require that the ticket or file exists.
type Backdoor interface {
	Tracker
	// Untraced calls f, and then restores the time of update and the history of each ticket that existed before.
	Untraced(f func())
	// Drop removes a ticket, and leaves no record of the deletion.
	Drop(key connectors.Key)
	// Parent returns the ticket that a ticket refers to as its parent, or "".
	Parent(key connectors.Key) connectors.Key
	// SetParent sets that reference.
	SetParent(key, parent connectors.Key)
	// RewriteComment replaces the text of a ticket's first comment that contains word, or removes the comment if text is "".
	// It returns an error if there is no such comment.
	RewriteComment(key connectors.Key, word, text string) error
	// RewriteFile replaces the content of a ticket's only file, or removes the file if content is nil.
	RewriteFile(key connectors.Key, content []byte)
}

// Tamper calls f like Use, but so that no list of changes has what f changes. What f adds is an hour old. The Tracker
// must be a Backdoor.
func (s *Server) Tamper(f func(Backdoor)) {
	s.Use(func(t Tracker) {
		now, b := s.Now, t.(Backdoor)
		defer func() { s.Now = now }()
		s.Now = func() time.Time { return now().Add(-time.Hour) }
		b.Untraced(func() { f(b) })
	})
}
