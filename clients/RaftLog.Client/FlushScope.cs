namespace RaftLog.Client;

/// <summary>
/// Identifies a caller of a shared producer by its async flow, so that the caller's flush reports the caller's failed
/// records.
/// </summary>
internal sealed class FlushScope
{
    private static readonly AsyncLocal<FlushScope?> Ambient = new();

    /// <summary>The scope of records whose caller is unknown.</summary>
    internal static FlushScope Unknown { get; } = new();

    internal static FlushScope? Current
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    /// <summary>
    /// The producer whose flush ends the scope. Null if no flush ends the scope, because the scope spans several
    /// producers, or belongs to a handler.
    /// </summary>
    internal object? EndedBy { get; set; }
}
