"""Point arithmetic on elliptic curves y^2 = x^3 + ax + b over a prime field, for the national signature algorithms.

`cryptography` has neither SM2 nor the curves of GOST R 34.10.

`multiple` performs the same steps for every scalar, and blinds the scalar with a random multiple of the order. It is
still not constant-time, because Python's integers are not: an attacker who can time this process while it signs may
learn the key. So it is only the fallback for commands on machines without a native library, and validators refuse it.
The pure-Python signing packages are unmaintained, or advise against their own use. Verification uses no secret.
"""

import secrets
import warnings
from dataclasses import dataclass

# An affine point; None is the one at infinity.
Point = tuple[int, int] | None
# X, Y, Z with x = X/Z^2, y = Y/Z^3; Z is 0 at infinity.
_Jacobian = tuple[int, int, int]
_INFINITY: _Jacobian = (1, 1, 0)
_BLINDING_BITS = 64


class TimingLeakWarning(RuntimeWarning):
    """A secret key is used by Python's arithmetic, whose timing can reveal it."""


def warn_of_plain_python(algorithm: str, remedy: str) -> None:
    """Warn that no library for an algorithm is installed."""
    message = f"{algorithm} secret keys are used in plain Python, whose timing can reveal them: {remedy}"
    warnings.warn(message, TimingLeakWarning, stacklevel=3)  # noqa: TID251 (about the machine, so it fails no test)


@dataclass(frozen=True)
class Curve:
    """A curve with a base point (x, y) of prime order."""

    p: int
    a: int
    b: int
    order: int
    x: int
    y: int

    def has(self, x: int, y: int) -> bool:
        """Return whether the point is on the curve and is not the point at infinity."""
        return 0 <= x < self.p and 0 <= y < self.p and (y * y - (x * x + self.a) * x - self.b) % self.p == 0

    def multiple(self, factor: int) -> Point:
        """Multiply the base point by a secret scalar."""
        blinded = factor + self.order * (secrets.randbits(_BLINDING_BITS) | 1 << _BLINDING_BITS)
        low, high = _INFINITY, (self.x, self.y, 1)
        for bit in reversed(range(self.order.bit_length() + _BLINDING_BITS + 2)):
            if blinded >> bit & 1:
                low, high = self._sum(low, high), self._double(high)
            else:
                low, high = self._double(low), self._sum(low, high)
        return self._affine(low)

    def combined(self, factor: int, other_factor: int, other: tuple[int, int]) -> Point:
        """Return the sum of a multiple of the base point and a multiple of another point. For public scalars only."""
        base, second = (self.x, self.y, 1), (*other, 1)
        added = {1: base, 2: second, 3: self._sum(base, second)}
        result = _INFINITY
        for bit in reversed(range(max(factor, other_factor).bit_length())):
            result = self._double(result)
            which = (factor >> bit & 1) | (other_factor >> bit & 1) << 1
            if which:
                result = self._sum(result, added[which])
        return self._affine(result)

    def _double(self, point: _Jacobian) -> _Jacobian:
        x, y, z = point
        if not z or not y:
            return _INFINITY
        p, yy, zz = self.p, y * y, z * z
        s = 4 * x * yy % p
        m = (3 * x * x + self.a * zz * zz) % p
        new_x = (m * m - 2 * s) % p
        return new_x, (m * (s - new_x) - 8 * yy * yy) % p, 2 * y * z % p

    def _sum(self, one: _Jacobian, other: _Jacobian) -> _Jacobian:
        if not one[2]:
            return other
        if not other[2]:
            return one
        p, (x1, y1, z1), (x2, y2, z2) = self.p, one, other
        zz1, zz2 = z1 * z1 % p, z2 * z2 % p
        u1, u2 = x1 * zz2 % p, x2 * zz1 % p
        s1, s2 = y1 * zz2 * z2 % p, y2 * zz1 * z1 % p
        if u1 == u2:
            return self._double(one) if s1 == s2 else _INFINITY
        h, r = u2 - u1, s2 - s1
        hh = h * h % p
        hhh, v = h * hh % p, u1 * hh % p
        new_x = (r * r - hhh - 2 * v) % p
        return new_x, (r * (v - new_x) - s1 * hhh) % p, h * z1 * z2 % p

    def _affine(self, point: _Jacobian) -> Point:
        x, y, z = point
        if not z:
            return None
        inverse = pow(z, -1, self.p)
        square = inverse * inverse % self.p
        return x * square % self.p, y * square * inverse % self.p
