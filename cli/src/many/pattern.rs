//! Chooses databases by their names.

/// `*` stands for any characters and `?` for one. Case is ignored, as it is wherever a database is named.
fn matches(pattern: &str, name: &str) -> bool {
    if !pattern.contains(['*', '?']) {
        return pattern.eq_ignore_ascii_case(name); // a list may have thousands of plain names
    }
    let name: Vec<char> = name.to_ascii_lowercase().chars().collect();
    // fits[n] says whether the pattern so far matches the first n characters of the name.
    let mut fits = vec![false; name.len() + 1];
    fits[0] = true;
    for wanted in pattern.to_ascii_lowercase().chars() {
        if wanted == '*' {
            let shortest = fits.iter().position(|fit| *fit).unwrap_or(fits.len());
            fits[shortest..].fill(true);
            continue;
        }
        for (at, found) in name.iter().enumerate().rev() {
            fits[at + 1] = fits[at] && (wanted == '?' || wanted == *found);
        }
        fits[0] = false;
    }
    fits[name.len()]
}

/// The names that match any of the patterns, sorted. The error is the first pattern that matches none.
pub fn choose(patterns: &[String], mut names: Vec<String>) -> Result<Vec<String>, &str> {
    names.sort();
    let mut chosen = vec![false; names.len()];
    for pattern in patterns {
        let mut found = false;
        for (name, chosen) in names.iter().zip(&mut chosen) {
            if matches(pattern, name) {
                (found, *chosen) = (true, true);
            }
        }
        if !found {
            return Err(pattern);
        }
    }
    Ok(names.into_iter().zip(chosen).filter_map(|(name, chosen)| chosen.then_some(name)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_matches_whole_names() {
        for pattern in ["*", "tenant-*", "TENANT-??", "*-1*", "t*n*2", "**tenant-12*"] {
            assert!(matches(pattern, "tenant-12"), "{pattern}");
        }
        for pattern in ["", "tenant", "tenant-?", "enant-*", "*-1", "tenant.12", "tenant-12?"] {
            assert!(!matches(pattern, "tenant-12"), "{pattern}");
        }
    }

    #[test]
    fn each_name_is_chosen_once_and_each_pattern_must_match() {
        let names = || ["b2", "a1", "b1"].map(str::to_owned).to_vec();
        assert_eq!(choose(&["B2", "b*"].map(str::to_owned), names()).unwrap(), ["b1", "b2"]);
        assert_eq!(choose(&["a1", "c*"].map(str::to_owned), names()), Err("c*"));
    }
}
