namespace RaftLog.Admin.Planning;

/// <summary>The partitions whose problems the operator accepts: <c>orders</c>, <c>orders-0</c> or <c>*</c>.</summary>
internal sealed class Acceptance(IReadOnlyCollection<string>? names)
{
    internal bool Covers(string topic, int partition) =>
        names?.Any(name =>
            name is "*" || name == topic || name == $"{topic}-{partition}" || name == $"{topic}/{partition}"
        ) == true;
}
