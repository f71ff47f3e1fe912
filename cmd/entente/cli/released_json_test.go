package cli

import (
	"cmp"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// The scripts run every command. While they do, the shape of each result is noted, also if the script asks for text.
// A released fact names the script that showed it, and is checked whenever that script runs.

// shapesEnv names the file to which the commands of a script append their facts.
const shapesEnv = "RESULT_SHAPES"

// noteShape runs in the process of a command.
func noteShape(c *cobra.Command, result any) {
	f, path := facts{}, c.CommandPath()+" "
	if r, ok := result.(render.Result); ok {
		if !r.OK && r.Result == nil {
			return // every failure has the same form
		}
		f.add("%s is a result", c.CommandPath())
		path, result = path+".result", r.Result
	}
	f.addShape(path, reflect.ValueOf(result))
	file, err := os.OpenFile(os.Getenv(shapesEnv), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		panic(err)
	}
	_, err = fmt.Fprintln(file, strings.Join(slices.Collect(maps.Keys(f)), "\n"))
	if err := errors.Join(err, file.Close()); err != nil {
		panic(err)
	}
}

// checkShapes compares the released shapes with those in dir, which has a file for each script that has run.
func checkShapes(t *testing.T, dir, freezeName string) {
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	now, byScript, hasRun := facts{}, facts{}, map[string]bool{}
	for _, file := range files {
		hasRun[file.Name()] = true
		for fact := range readFacts(t, filepath.Join(dir, file.Name())) {
			if fact != "" && !now[fact] {
				byScript.add("%s # %s", fact, file.Name())
			}
			now[fact] = true
		}
	}
	byScript.freezeAs(t, freezeName)
	for _, path := range releasedFiles(t, "json-*.txt") {
		listed := breaksSince(t, path)
		for line := range readFacts(t, path) {
			fact, script, _ := strings.Cut(line, " # ")
			_, err := os.Stat("testdata/script/" + script + ".txt")
			if isGone := err != nil || hasRun[script] && !now[fact]; isGone && !listed.cover(fact, now) {
				t.Errorf("%s has %q; %s. If only the script has changed, name the one that now shows it", path, line, promise)
			}
		}
	}
}

// addShape adds the JSON type of v and of its members. It follows the Go types, so that it also finds members that are
// empty or omitted. A protobuf message is only named, because .ci/proto-breaking checks its fields.
func (f facts) addShape(path string, v reflect.Value, outer ...reflect.Type) {
	if !v.IsValid() {
		return
	}
	t := v.Type()
	if slices.Contains(outer, t) && t.Kind() == reflect.Struct {
		f.add("%s recursive", path)
		return
	}
	switch self := reflect.New(t).Interface().(type) {
	case proto.Message:
		f.add("%s %s", path, self.ProtoReflect().Descriptor().FullName())
		return
	case encoding.TextMarshaler, *[]byte:
		f.add("%s string", path)
		return
	case json.Marshaler:
		f.add("%s json", path)
		return
	}
	outer = append(outer, t)
	switch t.Kind() {
	case reflect.Interface:
		f.addShape(path, v.Elem(), outer...)
	case reflect.Pointer:
		f.addShape(path, cmp.Or(v.Elem(), reflect.Zero(t.Elem())), outer...)
	case reflect.Slice, reflect.Array:
		f.add("%s array", path)
		f.addShape(path+"[]", reflect.Zero(t.Elem()), outer...)
	case reflect.Map:
		f.add("%s object", path)
		if isWhole := strings.HasSuffix(path, " ") || strings.HasSuffix(path, " .result"); !isWhole { // its keys are data
			f.addShape(path+".*", reflect.Zero(t.Elem()), outer...)
			return
		}
		for key, member := range v.Seq2() {
			f.addShape(fmt.Sprint(path, ".", key), member, outer...)
		}
	case reflect.Struct:
		f.add("%s object", path)
		f.addMembers(path, v, outer)
	case reflect.String, reflect.Bool:
		f.add("%s %s", path, t.Kind())
	default:
		f.add("%s number", path)
	}
}

func (f facts) addMembers(path string, v reflect.Value, outer []reflect.Type) {
	for field, member := range v.Fields() {
		switch name, options, _ := strings.Cut(field.Tag.Get("json"), ","); {
		case name == "-", !field.IsExported() && !field.Anonymous:
		case name == "" && field.Anonymous:
			f.addShape(path, member, outer...)
		case strings.Contains(options, "string"):
			f.add("%s.%s string", path, name)
		default:
			f.addShape(path+"."+cmp.Or(name, field.Name), member, outer...)
		}
	}
}
