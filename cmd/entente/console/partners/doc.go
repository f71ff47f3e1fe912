// Package partners serves the console's pages about pacts: their members, versions and keys.
//
// Within cmd/entente, it may import display, mapping and web.
//
// # Invitations
//
// The package serves the console's pages on which an invitation code is created and pasted.
//
// A code is a secret. It travels only in the bodies of administrators' POST requests and their responses, never in a
// URL or a redirect's message.
package partners
