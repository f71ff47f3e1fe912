// Package hubs tests agents that have joined several hubs, and the steps with which a sync changes hubs. The tests
// need the tag servers.
package hubs
