// Package rig is being written.
package rig
