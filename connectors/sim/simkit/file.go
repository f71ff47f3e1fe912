package simkit

import "github.com/entente-sync/entente/connectors"

// File is a file on a Ticket.
type File struct {
	Name    string
	Content []byte
}

// FileKeeper is a Tracker whose tickets have files.
type FileKeeper interface {
	// AttachFile adds a file in the way in which a person sends one to the customer.
	AttachFile(key connectors.Key, f File) error
	// Files returns the files of a ticket, oldest first. The caller must not change their content.
	Files(key connectors.Key) []File
}
