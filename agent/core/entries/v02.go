package entries

import "strings"

// withoutV02Prefix returns the name of the system in an entry's author. At an unnamed site, version 0.2 named a help desk
// "desk:NAME". No system has such a name, so no follower receives the entry.
func withoutV02Prefix(system string) string { return strings.TrimPrefix(system, "desk:") }
