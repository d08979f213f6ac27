package scenario

// SelectorWords has an example of each selector that is not the name of a place.
var SelectorWords = selectorWords
