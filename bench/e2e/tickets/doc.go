// Package tickets syncs pairs of vendors' simulators with their ready bindings, in one process. It has only tests.
package tickets
