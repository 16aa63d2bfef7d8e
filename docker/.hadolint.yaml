# The base image comes from a build argument, which operators pin by digest.
ignored:
  - DL3006
