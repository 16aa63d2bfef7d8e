"""What a plate camera reports about one vehicle."""

from dataclasses import dataclass

# A post has up to three pictures, possibly in base64.
MAX_POST_BYTES = 16 * 1024 * 1024


@dataclass(frozen=True, slots=True)
class Capture:
    """The plate as the camera wrote it, and its pictures with the widest view first. Nothing is validated yet."""

    plate: str
    photos: tuple[bytes, ...]
    time: str = ""
    direction: str = ""  # `forward` is towards the camera, and `reverse` away from it
    is_heartbeat: bool = False  # it only shows the camera's clock
