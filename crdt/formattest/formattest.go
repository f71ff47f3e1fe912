// Package formattest pins stored and signed encodings to the version of their format, so that none changes without a new
// version. See "Change a format" in docs/develop/formats.md.
//
// Within crdt, it may import value.
package formattest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/entente-sync/entente/crdt/value"
)

// Pin compares lines with the file testdata/formats/NAME-VERSION.txt. It never replaces that file. If the version has no file
// yet, Pin writes one and fails, so that a new version cannot go unnoticed.
func Pin(t *testing.T, name string, version int, lines ...string) {
	t.Helper()
	path, got := filepath.Join("testdata", "formats", fmt.Sprintf("%s-%d.txt", name, version)), strings.Join(lines, "\n")+"\n"
	want, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(got), 0o644)); err != nil {
			t.Fatal(err)
		}
		t.Fatalf("version %d of %s is new; commit %s", version, name, path)
	}
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		pinned := strings.Split(strings.TrimSpace(string(want)), "\n")
		t.Errorf("the encoding differs from %s; see \"Change a format\" in docs/develop/formats.md\nnew:  %q\ngone: %q",
			path, missing(lines, pinned), missing(pinned, lines))
	}
}

// missing returns the lines that others lacks.
func missing(lines, others []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(others, line) })
}

// Encodings returns two encodings of a sample in hexadecimal: the first as it is, and the second after each of its empty parts
// has got a value, also if it is unexported. A field that is added later therefore changes the second encoding if it is
// stored. Encodings modifies the sample.
func Encodings[T any](sample *T, encode func(*T) []byte) []string {
	plain := fmt.Sprintf("%x", encode(sample))
	fill(reflect.ValueOf(sample).Elem(), nil)
	return []string{plain, fmt.Sprintf("%x", encode(sample))}
}

// fill sets the empty parts of v. outer has the structs around v, which end a recursive type.
func fill(v reflect.Value, outer []reflect.Type) {
	switch v.Kind() {
	case reflect.Struct:
		if t := v.Type(); t != reflect.TypeFor[time.Time]() && t != reflect.TypeFor[value.Value]() {
			for _, field := range v.Fields() {
				fill(reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem(), append(outer, t))
			}
		}
	case reflect.Pointer:
		if v.IsNil() && !slices.Contains(outer, v.Type().Elem()) {
			v.Set(reflect.New(v.Type().Elem()))
		}
		if !v.IsNil() {
			fill(v.Elem(), outer)
		}
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice && v.Len() == 0 && !slices.Contains(outer, v.Type().Elem()) {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		}
		for i := range v.Len() {
			fill(v.Index(i), outer)
		}
	default:
		fillScalar(v)
	}
}

func fillScalar(v reflect.Value) {
	switch {
	case !v.IsZero():
	case v.CanInt():
		v.SetInt(1)
	case v.CanUint():
		v.SetUint(1)
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString("x")
	}
}

// Schema returns a sorted line for each field and enum value of protobuf files. A field's name is not encoded, and so not listed.
func Schema(files ...protoreflect.FileDescriptor) []string {
	var lines []string
	for _, f := range files {
		lines = appendSchema(lines, f.Messages(), f.Enums())
	}
	slices.Sort(lines)
	return lines
}

func appendSchema(lines []string, messages protoreflect.MessageDescriptors, enums protoreflect.EnumDescriptors) []string {
	for i := range enums.Len() {
		for values, j := enums.Get(i).Values(), 0; j < values.Len(); j++ {
			lines = append(lines, fmt.Sprint(values.Get(j).FullName(), " = ", values.Get(j).Number()))
		}
	}
	for i := range messages.Len() {
		m := messages.Get(i)
		for j := range m.Fields().Len() {
			f := m.Fields().Get(j)
			kind := f.Kind().String()
			if f.Message() != nil {
				kind = string(f.Message().Name())
			}
			lines = append(lines, fmt.Sprint(m.FullName(), " ", f.Number(), " ", f.Cardinality(), " ", kind))
		}
		lines = appendSchema(lines, m.Messages(), m.Enums())
	}
	return lines
}
