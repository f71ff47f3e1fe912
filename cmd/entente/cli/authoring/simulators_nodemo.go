//go:build nodemo

package authoring

// simulatorNames returns an empty list, because this build has no simulators.
func simulatorNames(string) []string { return []string{} }
