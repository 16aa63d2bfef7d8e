"""The three answers about a verified file: is it authentic, is it in order, and is it current?

`table` classifies everything that a record can say. `remarks` applies it to the proven records, and `of_files` collects
the remarks for each kind of file into one `result.Assessment`. Text, JSON and PDF only render that result.
`api/verify/assessment.js` repeats these modules with the same table, and tests compare the two.
"""
