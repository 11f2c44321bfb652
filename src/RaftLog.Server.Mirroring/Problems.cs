using RaftLog.Records;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Mirroring;

/// <summary>
/// The problems that mirrors report. Scripts and alerts rely on their codes. A message names no partition, so that
/// equal problems merge.
/// </summary>
internal static class Problems
{
    internal const string OtherClusterCode = "otherCluster";
    internal const string SchemaConflictCode = "schemaConflict";
    internal const string SchemaArchivedCode = "schemaArchived";

    /// <summary>Every advice to delete a topic uses this text, because the topic may be the last copy.</summary>
    private const string SaveAndDelete =
        "save the records that the source lacks with 'raftlog topic copy', note its groups' offsets with 'raftlog group lag', and then delete the topic in this cluster";

    private const string CopyAgain =
        $"The copied records are kept. To use them, run 'raftlog mirror promote' with --topics and --force. That also ends an open transaction, which blocks every reader. To copy the topic again, {SaveAndDelete}. A promotion excludes the topic, so then repeat 'raftlog mirror start' with the earlier --exclude, or with --exclude ''.";

    private const string RemoveAtSource =
        "Copying resumes when retention, compaction or DeleteRecords has removed those records at the source.";

    private const string Wait = "Wait, or see 'raftlog mirror status'.";

    internal static MirrorProblem NotCopying { get; } =
        Transient(
            "notCopying",
            "The partition has no leader here, or has not been compared with the source yet.",
            Wait
        );

    internal static MirrorProblem NoLeader { get; } =
        Warning(
            "noLeader",
            "No leader in this cluster has reported the partition, so its state is unknown.",
            "This is brief after an election. If it lasts, see 'raftlog cluster health'."
        );

    internal static MirrorProblem Stopped { get; } =
        Error("stopped", "The mirror is stopped.", "Resume it with 'raftlog mirror start'.");

    internal static MirrorProblem Recreated { get; } =
        Error("recreated", "The topic was deleted and created again at the source.", CopyAgain);

    internal static MirrorProblem Deleted { get; } =
        Error("deleted", "The source does not have the topic or partition.", $"If it was deleted there: {CopyAgain}");

    internal static MirrorProblem NoSourceLeader { get; } =
        Transient(
            "noSourceLeader",
            "The partition has no leader at the source.",
            "Check the source's brokers. Copying resumes automatically."
        );

    internal static MirrorProblem NoSourceCoordinator { get; } =
        NoSourceLeader with
        {
            Message = "The partition has no leader at the source, so its groups cannot be listed or copied.",
        };

    internal static MirrorProblem OldFormat { get; } =
        Error(
            "oldFormat",
            "The next records are in a message format before v2, which RaftLog does not store.",
            RemoveAtSource
        );

    internal static MirrorProblem NoSpace { get; } =
        Error(
            "noSpace",
            "The leader's disk accepts no records.",
            "See 'raftlog cluster health'. Copying resumes automatically."
        );

    internal static MirrorProblem NameClash { get; } =
        Error(
            "nameClash",
            "This cluster has another topic of the same name.",
            $"Leave it out with 'raftlog mirror start --exclude'. Or {SaveAndDelete}."
        );

    internal static MirrorProblem PromotedNameClash { get; } =
        NameClash with
        {
            Severity = Severity.Warning,
            Message = "The topic of this name has been promoted in this cluster, so it is not copied.",
        };

    internal static MirrorProblem Lagging { get; } =
        Transient("lagging", "The source has records that are not copied yet.", Wait);

    internal static MirrorProblem StillWritten { get; } =
        Transient("stillWritten", "The source is still receiving records.", "Stop the producers at the source.");

    internal static MirrorProblem BelowMinIsr { get; } =
        Transient(
            "belowMinIsr",
            "The partition is below its min.insync.replicas at the source, so records that were written with acks=1 may not be readable yet.",
            "Start the source's missing brokers. Lowering that config does not make those records readable."
        );

    internal static MirrorProblem OpenTransaction { get; } =
        Transient(
            "openTransaction",
            "A transaction is open at the source.",
            "Let its producer end the transaction, or wait for its timeout."
        );

    internal static MirrorProblem GroupActive { get; } =
        Transient(
            "groupActive",
            "The group has members at the source, or is still committing offsets there.",
            "Stop its consumers, or leave the group out with 'raftlog mirror start --groups'."
        );

    internal static MirrorProblem GroupMoved { get; } =
        Warning(
            "groupMoved",
            "The group has had members or commits in this cluster, so its offsets are not copied.",
            "If those were a trial, delete the group here."
        );

    internal static MirrorProblem GroupDiffers { get; } =
        Error(
            "groupDiffers",
            "The group has had members or commits in this cluster, so its offsets are not copied. They differ from the source's, so it may skip or repeat records here.",
            "After a trial, delete the group here. If the group has moved here already, delete it at the source."
        );

    internal static MirrorProblem GroupsHidden { get; } =
        Warning(
            "groupsHidden",
            "The mirror's user lacks Describe on the cluster, so the source lists only the groups that the user may describe. The offsets of other groups that match these patterns are not copied.",
            "Add that ACL at the source, or name each group with 'raftlog mirror start --groups'."
        );

    internal static MirrorProblem PoliciesUnknown { get; } =
        Warning(
            "policiesUnknown",
            "The source does not list the topics and groups that an IAM policy denies to the mirror, so they would be left out without a warning.",
            "Compare the mirror's topics and groups with an administrator's lists."
        );

    internal static MirrorProblem TopicsHidden { get; } =
        Warning(
            "topicsHidden",
            "The mirror's user lacks Describe on these topic names, so the source does not list such topics. If any exist, they are not copied.",
            "Let that user read them at the source, or leave them out with 'raftlog mirror start --exclude' or '--topics'."
        );

    internal static MirrorProblem OffsetsOnlyHere { get; } =
        Warning(
            "offsetsOnlyHere",
            "The source lacks copied offsets of the group, and may have lost them in an election. They are kept here.",
            "If they are lost, read them here with 'raftlog group lag', and set them at the source with 'raftlog group seek'. Where the source has lost records too, seek no further than its first lost offset. If they were deleted at the source, run 'raftlog group delete' here."
        );

    internal static MirrorProblem ShareGroupOnlyHere { get; } =
        Warning(
            "shareGroupOnlyHere",
            "The share group has a position in a mirrored topic and no members, and the source does not list it. After the promotion it can hold back that topic's retention.",
            "If it was deleted at the source, delete it here too with 'raftlog group delete'."
        );

    internal static MirrorProblem OffsetsHeld { get; } =
        Warning(
            "offsetsHeld",
            "The next checkpoint waits until these partitions have caught up, and their transactions have ended. Group offsets and trims are held back meanwhile.",
            "Wait, solve the partitions' problems, or exclude their topics. After a forced promotion, groups would repeat more records, and a new group would have no offsets."
        );

    internal static MirrorProblem CheckpointStalled { get; } =
        OffsetsHeld with
        {
            Severity = Severity.Error,
            IsTransient = true,
        };

    internal static MirrorProblem ShareGroups { get; } =
        Warning(
            "shareGroups",
            "Only the start offsets of share groups are copied. After the promotion, all records from the first unfinished one are delivered, with new delivery counts.",
            "Before a planned move, let them finish their records."
        );

    internal static MirrorProblem SchemasNotCopied { get; } =
        Warning(
            "schemasNotCopied",
            "The source has a schema registry, which the mirror does not follow. Records with a newer schema cannot be decoded here.",
            $"Set the source's schemaRegistry.url in {MirrorSourceKeys.Name}. Or run 'raftlog schema import' after each new schema."
        );

    internal static MirrorProblem SchemasBehind { get; } =
        Warning(
            "schemasBehind",
            "The checkpoint waits for a scan of the source's schema registry.",
            "Wait. If this lasts, check that registry's response times and rate limit."
        );

    internal static MirrorProblem SubjectsHidden { get; } =
        Warning(
            "subjectsHidden",
            "The source's registry has schemas that the mirror's user may not read. They are not copied, so their records cannot be decoded here.",
            "Let that user read all subjects, unless no mirrored topic uses those schemas."
        );

    internal static MirrorProblem SchemasOnlyHere(string detail) =>
        Warning(
            "schemasOnlyHere",
            $"{detail} The source may have lost them, so they are kept here.",
            "If they are lost, copy them back with 'raftlog schema import', and check each subject's latest version, because a lost one can follow a newer one. If they were deleted at the source, stop the mirror, delete them here, and start it again."
        );

    internal static MirrorProblem SubjectMoved { get; } =
        Warning(
            "subjectMoved",
            "The subject belongs to a topic that is writable here, and has other versions at the source. Only their ids are copied.",
            "Register that topic's schemas in this cluster only."
        );

    internal static MirrorProblem SchemaArchived { get; } =
        Warning(
            SchemaArchivedCode,
            "A version of the subject has another id here than at the source. This cluster's id moves to the subject replaced.SUBJECT, and stays readable.",
            "If records at the source have that id, copy it there with 'raftlog schema import'."
        );

    internal static MirrorProblem DeadLettersStay { get; } =
        Error(
            "deadLettersStay",
            "A share group of the promoted topics writes its dead letters to this topic, which would stay read-only.",
            "Add the topic to --topics."
        );

    internal static MirrorProblem NoLongerExcluded { get; } =
        Warning(
            "noLongerExcluded",
            "The mirror has left these topics out so far. --exclude replaces the earlier patterns, so they are now selected.",
            "To leave them out, repeat the earlier patterns in --exclude."
        );

    internal static MirrorProblem SplitGroup { get; } =
        Warning(
            "splitGroup",
            "The group also has offsets in topics that stay mirrored. Once it joins or commits here, those are no longer copied.",
            "Promote all of its topics before you move it."
        );

    internal static MirrorProblem OffsetsNotRaised { get; } =
        Warning(
            "offsetsNotRaised",
            "No leader has responded for these partitions, so a group's offset may be below the log start offset. Such a group may follow auto.offset.reset.",
            "Before you start the consumers, repeat the forced promotion once the partitions have leaders, or check the offsets with 'raftlog group lag'."
        );

    internal static MirrorProblem MissingApis { get; } =
        Warning(
            "missingApis",
            "The source serves these APIs or versions, and this cluster does not.",
            "Check that no client needs them. The source's RequestsPerSec metrics count each API and version."
        );

    internal static MirrorProblem FewerReplicas { get; } =
        Warning(
            "fewerReplicas",
            "The copy has fewer replicas than the source's topic.",
            "Add brokers or raise --replication-factor before the start. Afterwards, reassign the topic."
        );

    internal static MirrorProblem LeftOut { get; } =
        Warning(
            "leftOut",
            "Topics whose names begin with __ are not mirrored.",
            "If an application needs one, copy it with 'raftlog topic copy' during the switch."
        );

    internal static MirrorProblem Withheld { get; } =
        Transient(
            "withheld",
            "The source has later records, but returns none within the longest wait of a fetch.",
            "Check the source's tiered storage. Copying resumes automatically."
        );

    internal static MirrorProblem Users { get; } =
        Warning(
            "users",
            "No API returns SCRAM credentials, so these users must be created again.",
            "Export them with 'raftlog cluster export', and supply their passwords to 'raftlog cluster apply'."
        );

    internal static MirrorProblem Tiered { get; } =
        Warning(
            "tiered",
            "The topic uses tiered storage at the source, and this cluster has no object store.",
            "Set tiering.url, or make sure that the disks hold the whole topic."
        );

    internal static MirrorProblem ShortDeleteRetention { get; } =
        Warning(
            "shortDeleteRetention",
            "The compacted topic's delete.retention.ms is below one hour. Its copy fails if it falls further behind than that.",
            "Raise delete.retention.ms at the source."
        );

    internal static MirrorProblem SourceAhead { get; } =
        Error(
            "sourceAhead",
            "The source has records that were not copied before the promotion.",
            "Find their producer, and move it here. 'raftlog mirror status --partitions' shows their offsets; 'raftlog topic copy --from' saves them. Copy those of a compacted topic to a new topic, because they would replace newer values here. If the source had lost copied records, start at the first offset that it lost."
        );

    internal static bool HasErrors(IEnumerable<MirrorProblem> problems) =>
        problems.Any(static each => each.Severity == Severity.Error);

    internal static MirrorProblem NotConfigured(NodeId broker, string source) =>
        Error(
            "notConfigured",
            $"Broker {broker} has no source '{source}' in {MirrorSourceKeys.Name}.",
            "Add the source to every broker's configuration, and restart those brokers."
        );

    internal static MirrorProblem Unreachable(string detail) =>
        Error(
            "unreachable",
            detail,
            "Check that the source runs, and that every broker here reaches the addresses that it advertises."
        );

    internal static MirrorProblem Unauthenticated(string detail) =>
        Error("unauthenticated", detail, $"Check the source's security, tls and sasl keys in {MirrorSourceKeys.Name}.");

    internal static MirrorProblem Unauthorized(string acl) =>
        Error("unauthorized", $"The mirror's user lacks {acl} at the source.", "Add that ACL at the source.");

    internal static MirrorProblem SourceError(string detail) =>
        Transient(
            "sourceError",
            detail,
            "Check the log of the source's broker. The request is repeated automatically."
        );

    internal static MirrorProblem Unavailable(string detail) =>
        Error("unavailable", detail, "See 'raftlog cluster health'.");

    internal static MirrorProblem OtherCluster(string expected, string? found) =>
        Error(
            OtherClusterCode,
            $"The source's address leads to cluster {found}, but the mirror was started from cluster {expected}.",
            $"Correct bootstrapServers in {MirrorSourceKeys.Name}, or promote the mirrored topics with --force. If the source was restored, save the records that it lacks with 'raftlog topic copy', delete the copies, and start the mirror again with the earlier --exclude, or with --exclude ''."
        );

    internal static MirrorProblem Diverged(string reason) => Error("diverged", reason, CopyAgain);

    internal static MirrorProblem RetentionDisabled(string earlier) =>
        Warning(
            "retentionDisabled",
            $"The topic may be the last copy of records that its retention would delete within a day, so the promotion disables that. It had {earlier}.",
            "Once the old records are processed or saved, set the retention again with 'raftlog topic config set'."
        );

    internal static MirrorProblem SourceBehind(string detail) =>
        Transient(
            "sourceBehind",
            detail,
            $"This is brief after a failover at the source. If it lasts, the source has lost data. {CopyAgain}"
        );

    internal static MirrorProblem Corrupt(Offset offset) =>
        Error(
            "corrupt",
            $"The source's batch at offset {offset} is corrupt.",
            "Repair the source's replica, or move its leadership. Copying resumes automatically."
        );

    internal static MirrorProblem TooLarge(Offset offset, int bytes, int bytesMax) =>
        Error(
            "tooLarge",
            $"The source's batch at offset {offset} has {bytes} bytes, and this broker accepts {bytesMax}.",
            "Raise network.requestBytesMax or the memory budget on every broker. No broker accepts more than 127 MiB."
        );

    internal static MirrorProblem DecompressedTooLarge(Offset offset) =>
        Error(
            "decompressedTooLarge",
            $"The source's batch at offset {offset} has more than {DisplayFormat.Bytes(RecordBatch.DecompressedBytesMax)} after decompression, which RaftLog does not store.",
            RemoveAtSource
        );

    internal static MirrorProblem NotCreated(string reason) =>
        Error("notCreated", reason, "Remove the cause, or leave the topic out with 'raftlog mirror start --exclude'.");

    internal static MirrorProblem RejectedConfig(SourceConfig config, string reason) =>
        Warning(
            "rejectedConfig",
            $"The config {config.Name}={config.Value} is not copied: {Phrases.WithPeriod(reason)}",
            "Check that the topic's applications do not depend on it."
        );

    internal static MirrorProblem NoMatch(Severity severity, string noun, string pattern) =>
        new(
            severity,
            "noMatch",
            $"The pattern '{pattern}' matches no {noun} of the source.",
            noun == "topic" && MirrorImage.IsReserved(pattern)
                ? "Topics whose names begin with __ belong to the brokers, and are never mirrored. Remove the pattern."
                : $"Check its spelling, and that the mirror's user has Describe on the {noun}s.",
            []
        );

    internal static MirrorProblem OffsetsNotCopied(string reason) =>
        Transient(
            "offsetsNotCopied",
            $"The group's offsets are not copied: {Phrases.WithPeriod(reason)}",
            "The copy is repeated every few seconds."
        );

    internal static MirrorProblem GroupConfigsDiffer(IEnumerable<string> names) =>
        Warning(
            "groupConfigsDiffer",
            $"The share group's configs differ from the source's in {Phrases.List(names)}.",
            "Copy them with 'raftlog cluster export --only groups' and 'raftlog cluster apply'."
        );

    internal static MirrorProblem GroupConfigsUnknown(string detail) =>
        Warning(
            "groupConfigsUnknown",
            $"The share group's configs are not compared: {Phrases.WithPeriod(detail)}",
            "Give the mirror's user DescribeConfigs on the group at the source."
        );

    internal static MirrorProblem LowerLimit(string name, long source, long own) =>
        Warning(
            "lowerLimit",
            $"The broker config {name} is {source} at the source, and only {own} here.",
            "Raise it here, or check that no application depends on it."
        );

    internal static MirrorProblem OtherDefaults { get; } =
        Warning(
            "otherDefaults",
            "The source has other broker configs. The copies keep its topic defaults, but a later topic gets this cluster's, and can lose records sooner.",
            "Set them in every broker.yaml: group configs under groups, the two switches as autoCreateTopics and deleteTopics, and the others under topicDefaults."
        );

    internal static MirrorProblem PrincipalRules { get; } =
        Warning(
            "principalRules",
            "The source has its own rules to map clients to users. With other rules, a client gets another user's ACLs here.",
            "Check that the principalRules of each listener here are the same."
        );

    internal static MirrorProblem LimitsUnknown(string detail) =>
        Warning(
            "limitsUnknown",
            $"The brokers' configs are not compared. {detail}",
            "Give the mirror's user DescribeConfigs on the cluster, or compare offsets.retention.minutes and transaction.max.timeout.ms yourself."
        );

    internal static MirrorProblem RegistryUnreadable(string detail) =>
        Error(
            "registryUnreadable",
            $"The source's schemas cannot be read. {detail}",
            $"Check that registry, and the source's schemaRegistry keys in {MirrorSourceKeys.Name}."
        );

    internal static MirrorProblem RegistryCycle { get; } =
        Error(
            "registryCycle",
            "The source's registry follows this cluster's. Two registries that follow each other use up their ids, and neither accepts a shared subject.",
            $"Register all schemas in one cluster, and remove schemaRegistry.url from its {MirrorSourceKeys.Name}. It can then ignore schemasNotCopied."
        );

    internal static MirrorProblem SchemasNotStored(string detail) =>
        Transient(
            "schemasNotStored",
            $"This cluster's registry does not store the source's schemas: {detail}",
            "See 'raftlog cluster health', and finish any upgrade. The copy is repeated every few seconds."
        );

    internal static MirrorProblem SchemaConflict(string detail) =>
        Error(
            SchemaConflictCode,
            $"A schema is not copied: {detail}",
            "Mirror into a cluster whose registry is empty. Or add the subject to schemaRegistry.excludedSubjects, and keep the source's registry for its records."
        );

    internal static MirrorProblem SchemaRejected(string detail) =>
        Error(
            "schemaRejected",
            $"A schema is not copied: {detail}",
            "Records with its id cannot be decoded here. To continue without it, add the subject to schemaRegistry.excludedSubjects."
        );

    internal static MirrorProblem UnsupportedSchemaConfig(string key) =>
        Warning(
            "rejectedConfig",
            $"The registry's config {key} is not copied, because RaftLog does not have it.",
            "Check that the applications do not depend on it."
        );

    private static MirrorProblem Error(string code, string message, string advice) =>
        new(Severity.Error, code, message, advice, []);

    private static MirrorProblem Transient(string code, string message, string advice) =>
        new(Severity.Error, code, message, advice, [], IsTransient: true);

    private static MirrorProblem Warning(string code, string message, string advice) =>
        new(Severity.Warning, code, message, advice, []);
}
