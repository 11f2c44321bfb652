namespace RaftLog.Client.Reading;

/// <summary>An <see cref="Isolation"/> in requests.</summary>
internal static class IsolationLevels
{
    internal static sbyte Level(this Isolation isolation) => isolation == Isolation.ReadCommitted ? (sbyte)1 : (sbyte)0;
}
