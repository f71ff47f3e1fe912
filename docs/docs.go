// Package docs has the pages and pictures of the documentation that the console serves.
package docs

import "embed"

// Files has the pages for administrators and operators, under their paths in this directory. It omits those for developers,
// and the large pictures of the README.
//
//go:embed index.md quickstart.md limitations.md glossary.md security.md compatibility.md performance.md
//go:embed jobs manual connectors operate reference
//go:embed images/overview.svg images/jobs images/manual images/quickstart images/performance
var Files embed.FS
