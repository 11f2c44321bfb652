namespace RaftLog.Client.Reading;

/// <summary>Converts an <see cref="Isolation"/> to its wire value.</summary>
internal static class IsolationLevels
{
    internal static sbyte Level(this Isolation isolation) => isolation == Isolation.ReadCommitted ? (sbyte)1 : (sbyte)0;
}
