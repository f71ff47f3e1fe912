// Package tidy checks project rules on a source tree, such as the direction of imports and the APIs
// that pure packages must not use. TestRepository applies the rules to this repository; the other
// tests check that each rule rejects a bad example.
package tidy
