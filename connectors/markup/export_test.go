package markup

// CheckADFEdits is for the test of recordings, whose helpers import this package.
var CheckADFEdits = checkADFEdits
