// Package authoring implements the commands that create, validate and test pacts, bindings and connectors. None of
// them needs a running agent.
//
// [OpenWorkspace] loads the pacts, bindings and people tables under a set of paths, including YAML blocks in
// Markdown, to lint and test them. That uses no network, credentials or clock.
//
// Within cmd/entente, it may import cmdutil, display and render.
package authoring
