package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"hash/crc32"
	"slices"

	"github.com/entente-sync/entente/bench/delays/point"
)

const pointPackage = "github.com/entente-sync/entente/bench/delays/point"

// withPoints returns the source of a Go file with a point before each statement.
// Every line keeps its number, so that a failure names the line of the real file.
func withPoints(name string, source []byte, chance float64) ([]byte, error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	places := statements(file)
	if len(places) == 0 {
		return source, nil
	}
	done := files.Position(file.Name.End()).Offset
	out := fmt.Appendf(nil, "%s; import _point %q", source[:done], pointPackage)
	for _, place := range places {
		at := files.Position(place).Offset
		id := crc32.ChecksumIEEE(fmt.Append(nil, name, at)) % point.Count
		out = fmt.Appendf(out, "%s_point.Pass(%d, %g); ", source[done:at], id, chance)
		done = at
	}
	return append(out, source[done:]...), nil
}

// statements returns, in order, where those begin before which a delay can matter.
func statements(file *ast.File) []token.Pos {
	var places []token.Pos
	for node := range ast.Preorder(file) {
		var list []ast.Stmt
		switch node := node.(type) {
		case *ast.BlockStmt:
			list = node.List
		case *ast.CaseClause:
			list = node.Body
		case *ast.CommClause:
			list = node.Body
		}
		for _, s := range list {
			switch s.(type) {
			case *ast.CaseClause, *ast.CommClause, *ast.DeclStmt, *ast.BranchStmt, *ast.DeferStmt:
			default:
				places = append(places, s.Pos())
			}
		}
	}
	slices.Sort(places)
	return places
}
