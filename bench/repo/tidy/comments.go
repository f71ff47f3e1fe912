package tidy

import (
	"go/ast"
	"slices"
)

// CheckDeclarations reports init functions, and exported names and packages without a comment.
func CheckDeclarations(t *Tree) []Finding {
	var out findingList
	documented := map[string]bool{}
	first := map[string]*File{}
	for _, f := range t.Files {
		if f.Test || f.Generated {
			continue
		}
		documented[f.Dir] = documented[f.Dir] || f.AST.Doc != nil
		if first[f.Dir] == nil {
			first[f.Dir] = f
		}
		for _, d := range f.AST.Decls {
			out = append(out, checkDeclaration(f, d)...)
		}
	}
	for dir, f := range first {
		if !documented[dir] {
			out.add(f.Path, "comment", "package "+f.AST.Name.Name+" has no comment")
		}
	}
	return out
}

func checkDeclaration(f *File, d ast.Decl) []Finding {
	var out findingList
	undocumented := func(n ast.Node, name string) {
		out.add(f.position(n), "comment", name+" is exported and has no comment")
	}
	switch d := d.(type) {
	case *ast.FuncDecl:
		if d.Recv == nil && d.Name.Name == "init" {
			out.add(f.position(d), "init", "no init functions")
		}
		if !hasComment(f, d) && d.Name.IsExported() && (d.Recv == nil || ast.IsExported(receiverName(d))) && !isStandardMethod(d) {
			undocumented(d, d.Name.Name)
		}
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			switch s := spec.(type) {
			case *ast.TypeSpec:
				if s.Name.IsExported() && d.Doc == nil && s.Doc == nil {
					undocumented(s, s.Name.Name)
				}
			case *ast.ValueSpec:
				if i := slices.IndexFunc(s.Names, (*ast.Ident).IsExported); i >= 0 && d.Doc == nil && s.Doc == nil && s.Comment == nil {
					undocumented(s, s.Names[i].Name)
				}
			}
		}
	}
	return out
}

// hasComment reports whether a function has a doc comment, or a trailing comment on its only line.
func hasComment(f *File, d *ast.FuncDecl) bool {
	return d.Doc != nil || slices.ContainsFunc(f.AST.Comments, func(c *ast.CommentGroup) bool {
		return c.Pos() > d.End() && f.position(c) == f.position(d)
	})
}

// isStandardMethod reports whether d is a well-known method that needs no comment.
func isStandardMethod(d *ast.FuncDecl) bool {
	return d.Recv != nil && slices.Contains([]string{"String", "GoString", "Error", "Unwrap", "Is"}, d.Name.Name)
}
