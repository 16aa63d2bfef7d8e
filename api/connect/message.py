"""A message that an output sends, in the form that every transport takes."""

from dataclasses import dataclass

CLOUDEVENTS_MEDIA_TYPE = "application/cloudevents+json"


@dataclass(frozen=True, slots=True)
class Message:
    """`attributes` are the CloudEvents context. A body that is not a CloudEvent carries them in its headers."""

    attributes: dict[str, str]
    file_name: str
    media_type: str
    body: bytes

    @property
    def id(self) -> str:
        return self.attributes["id"]

    def headers(self) -> dict[str, str]:
        """Return the headers of the binary content mode."""
        if self.media_type == CLOUDEVENTS_MEDIA_TYPE:
            return {}
        return {f"ce-{name}": value for name, value in self.attributes.items()}
