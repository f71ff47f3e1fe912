// Package cmdutil holds what several command packages share: flags, logging, the user's contexts, and the settings
// of an agent's or a hub's file.
//
// Within cmd/entente, it may import daemon and render.
package cmdutil
