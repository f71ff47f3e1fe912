package csv_test

import "testing"

func TestConformance(t *testing.T) { t.Run("directory", runOnDirectory) }
