namespace RaftLog.Server.Configuration;

/// <summary>The <c>node</c> section.</summary>
public sealed class NodeOptions
{
    /// <summary>
    /// The value of <see cref="DataDir"/> that keeps every log in memory: nothing touches a disk and nothing survives
    /// the process.
    /// </summary>
    public const string InMemoryDataDir = ":memory:";

    /// <summary>The broker's stable id, 0 or greater.</summary>
    public int Id { get; set; } = 1;

    /// <summary>
    /// The folder of logs and Raft state, relative to the working directory, or <see cref="InMemoryDataDir"/>.
    /// </summary>
    public string DataDir { get; set; } = "data";

    /// <summary>
    /// The rack or zone of this broker. The replicas of a new partition are spread across racks. Null for none.
    /// </summary>
    public string? Rack { get; set; }

    /// <summary>True if <see cref="DataDir"/> selects in-memory storage.</summary>
    public bool IsInMemory => DataDir == InMemoryDataDir;
}
