"""Programs for maintainers: generators of pages, the release recorder and the mutation search."""
