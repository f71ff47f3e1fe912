// Package page runs a documentation page from start to end, with real processes and files. The page
// has only what a reader types and sees. Waiting, clicking in a ticket system and further checks
// belong in the test's hooks:
//
//	p := page.New(t, "docs/quickstart.md")
//	p.Run(page.Hooks{
//		"first sync": func() {
//			p.System("7801").Create(page.Fields{"title": "Export is slow"})
//			p.System("7802").Await("Export is slow")
//		},
//	})
//
// # Commands
//
// Each sh block is run with bash, one command at a time, and each must succeed. A command can span
// lines with a backslash, a pipe or a here-document. A first line such as "# Acme" names the
// [Terminal], which has an empty directory of its own. Text after a comma is for the reader:
// "# Acme, second terminal" is the same directory. A block without a name continues in the
// previous terminal. Variables last from one command to the next; cd does not.
//
// A command that exits with 3 (unreachable) is repeated, because a server may still be starting.
// Loopback ports, such as 7443 in 127.0.0.1:7443 or localhost:7443, are replaced with free ones.
//
// "entente up", "entente hub run", "entente agent run", "entente dev" and any command that ends with "&" keep
// running as a [Process], which a hook can stop, kill or start again. The page continues once an
// agent is connected or a simulator is listening. Agents poll every [Poll].
//
// # Output
//
// A text block directly after a sh block is its expected output. Its lines must appear in that
// order, and others may come between them. Spacing is ignored. "...", times, and hexadecimal values
// of 12 or more digits match any text. A question that ends with "[y/N] y" is answered with --yes,
// because there is no terminal.
//
// # Placeholders
//
// TOKEN is the hub's latest token for the site that has the terminal's name, or else its latest
// token. CODE is the latest invitation code. A hexadecimal value from an expected output stands for
// the real one in later commands, as in "--confirm 5d41c2a09be37f10". [Page.Set] defines others.
//
// # Markers
//
// An HTML comment on a line of its own applies to the next code block:
//
//	<!-- test: retry -->             repeat the block until it succeeds with the expected output
//	<!-- test: fails -->             the block's last command must fail; can be combined with retry
//	<!-- test: skip REASON -->       do not run the block, for example because it needs real accounts
//	<!-- test: write acme/FILE -->   save the block as FILE in the directory of the terminal Acme
//	<!-- test: append acme/FILE -->  add the block to the end of the file
//	<!-- test: edit acme/FILE -->    apply a diff block: its unchanged and removed lines must be
//	                                 adjacent in the file, and can contain "..."
//
// Any other "<!-- test: NAME -->" calls the hook of that name. Blocks and markers can be indented.
package page
