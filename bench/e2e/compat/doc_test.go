// Package compat_test checks that the program continues with the data of every release, and refuses newer data.
// The directory testdata/releases has what each release wrote; see docs/develop/release.md.
package compat_test
