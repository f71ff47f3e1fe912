// Package hubs tests agents that have joined several hubs, and the move of a pact between hubs: within one
// process (tag servers), and with real processes under load (tag long).
package hubs
