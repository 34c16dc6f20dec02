package samples

// Restricted returns the sample with only some names. The others count in the entry without one.
func (s Sample) Restricted(seesUser, seesAccount func(name string) bool) Sample {
	s.Users, s.Accounts = onlyNames(s.Users, seesUser), onlyNames(s.Accounts, seesAccount)
	return s
}

func onlyNames(shares []Share, sees func(name string) bool) []Share {
	sums := shareSums{}
	for _, one := range shares {
		if !sees(one.Name) {
			one.Name = ""
		}
		sums.add(one.Name, one.CPUs, one.GPUs)
	}
	return sums.largest()
}
