// Package compat_test checks that the program continues with the data of every release, and refuses other formats.
// "make freeze" stores what a release wrote in testdata/releases; see docs/develop/release.md. Opening that needs only Go.
package compat_test
