// Package demo implements "entente dev": a hub and two companies, each with an agent and a
// system, in one process. The systems are vendor simulators.
// Each agent runs from its own files in the state directory.
// All traffic uses the real protocols over loopback, with certificates from a
// temporary CA. The pact is founded with an invitation, and all values are encrypted and signed.
//
// Within cmd/entente, it may import console/... and daemon.
//
// # The start page
//
// The package serves the start page of "entente dev": both simulated systems side by side, links
// into the consoles, and a guided tour. It reaches the agents only through their admin API.
//
// Tests use the same server. SITE is acme or globex, and a POST responds with JSON if the request
// accepts application/json:
//
//	GET  /info.json                    the [tourConfig]
//	GET  /console/{acme|globex|hub}    redirects to a new login link; query: role=viewer, next=/PATH
//	GET  /systems/SITE/tickets.json    the tickets, oldest first
//	POST /systems/SITE/tickets         creates a ticket as a user, or edits the one named by "key"
//	POST /systems/SITE/pause           pauses the agent's systems if "paused" is true, and otherwise resumes them
//	POST /steps/NAME                   carries out a step of the tour, and waits for its effect
//
// The server needs no password, so it answers only on a loopback name and not to other web sites.
package demo
