using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>Kafka's rules for topic names and ids.</summary>
public static class TopicNames
{
    /// <summary>The longest legal name, in characters.</summary>
    public const int LengthMax = 249;

    /// <summary>The internal topic for consumer group offsets.</summary>
    public const string ConsumerOffsets = "__consumer_offsets";

    /// <summary>The internal topic for transaction state.</summary>
    public const string TransactionState = "__transaction_state";

    /// <summary>The internal topic for share group state.</summary>
    public const string ShareGroupState = "__share_group_state";

    /// <summary>The internal topic of the schema registry.</summary>
    public const string Schemas = "__raftlog_schemas";

    /// <summary>The metadata log itself; never a topic.</summary>
    public const string ClusterMetadata = "__cluster_metadata";

    /// <summary>True for the topics that belong to the coordinators.</summary>
    public static bool IsInternal(string name) =>
        name is ConsumerOffsets or TransactionState or ShareGroupState or Schemas;

    /// <summary>Validates a topic name. Returns Kafka's error message, or null.</summary>
    public static string? Check(string name)
    {
        var wrong = name switch
        {
            "" => "the empty string is not allowed",
            "." => "'.' is not allowed",
            ".." => "'..' is not allowed",
            { Length: > LengthMax } => $"the length of '{name}' is longer than the max allowed length {LengthMax}",
            _ when !name.All(IsLegal) =>
                $"'{name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'",
            _ => null,
        };
        return wrong is null ? null : $"Topic name is invalid: {wrong}";
    }

    /// <summary>
    /// True if the id is valid for a new topic: it is not zero or the metadata group's id, and its text does not start
    /// with a dash, which command-line tools would parse as an option.
    /// </summary>
    public static bool IsUsableId(Guid id) =>
        id != Guid.Empty && id != RaftGroupId.ClusterMetadata.TopicId && id.ToKafkaString()[0] != '-';

    /// <summary>
    /// Normalizes a name for collision checks. Names that differ only by <c>.</c> and <c>_</c> collide in metric names.
    /// </summary>
    internal static string Normalize(string name) => name.Replace('.', '_');

    private static bool IsLegal(char c) => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-';
}
