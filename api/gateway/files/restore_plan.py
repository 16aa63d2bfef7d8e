"""What a restore would do, as it is shown before anything is changed."""

from dataclasses import dataclass, field

from comity._ledger.time_format import time_text


@dataclass(slots=True)
class RestorePlan:
    """The lists contain hashes."""

    target: str
    # The files that would be copied.
    files: int = 0
    # The databases of a folder that would be copied.
    databases: list[str] = field(default_factory=list)
    # The holds and lifts, and the deletions, that the shared database would get back.
    holds: int = 0
    deletions: int = 0
    # If the database lacks what happened since the backup, the time of that backup.
    lost_since_s: int | None = None
    # Whether the bucket has survived with its journals, which then have the holds and erasures since that time.
    has_journals: bool = False
    has_disagreed: bool = False
    # Whether a database that is in use would leave its bucket for this one.
    changes_bucket: bool = False
    # Files that were deleted although a hold may have covered them. They would return with a pending deletion.
    returned: list[str] = field(default_factory=list)
    # Files that were deleted, and that the bucket has nevertheless.
    pending_deletions: list[str] = field(default_factory=list)
    # Files that the database lists, and neither the bucket nor the backup has.
    lost: list[str] = field(default_factory=list)
    # Files of the backup that fail verification. Only a drill looks for them.
    damaged: list[str] = field(default_factory=list)
    # A description of each hold on a truck that would return.
    truck_holds: list[str] = field(default_factory=list)

    @property
    def needs_consent(self) -> bool:
        """Whether it does more to shared storage than put lost files back into the database's own bucket."""
        is_behind = self.lost_since_s is not None or self.holds or self.deletions
        return bool(is_behind or self.has_disagreed or self.changes_bucket or self.returned)

    def steps(self) -> list[str]:
        steps = [f"copy {self.files} files to {self.target}"]
        if self.databases:
            steps.append(f"copy {', '.join(self.databases)}, which lack what has happened since the backup")
        if self.changes_bucket:
            steps.append(
                "pair the database, which is in use, with this empty bucket. Gateways that use its present bucket "
                "stop working. To try a backup out, use --drill"
            )
        if self.holds or self.deletions:
            steps.append(f"bring back {self.holds} holds and lifts and {self.deletions} deletions")
        if self.truck_holds:
            listed = "".join(f"\n      {hold}" for hold in self.truck_holds)
            steps.append(
                "bring back these holds on trucks. Have an officer review them, and repeat the holds and liftings "
                f"since the backup:{listed}"
            )
        if self.returned:
            steps.append(
                f"return {len(self.returned)} files that were deleted although a hold may have covered them, such as "
                f"{self.returned[0]}. The gateways delete those again that no hold covers"
            )
        if self.pending_deletions:
            steps.append(
                f"have {len(self.pending_deletions)} erased files that the bucket still has deleted, such as "
                f"{self.pending_deletions[0]}, unless a hold covers them"
            )
        if self.lost:
            steps.append(
                f"not return {len(self.lost)} files that the backup lacks too, such as {self.lost[0]}. Answering yes, "
                "or --yes, gives them up"
            )
        if self.lost_since_s is not None:
            since = f"since the backup of {time_text(self.lost_since_s)}"
            steps.append(
                f"accept the loss of the openings {since}. The bucket has the holds and erasures, unless it was "
                "rolled back too"
                if self.has_journals
                else f"accept the loss of the holds, erasures and openings {since}. Files that were erased since then "
                "will come back. If PostgreSQL can be recovered to a later time, do that instead"
            )
        if self.has_disagreed:
            steps.append("end the disagreement between the stores")
        return steps
