namespace RaftLog.Server.Configuration;

/// <summary>Declares the keys of one section. Import it with <c>using static</c>.</summary>
internal static class Keys<TSection>
{
    internal static ValueKey<TSection, T> Key<T>(
        string name,
        ValueType<T> type,
        Func<TSection, T> get,
        Action<TSection, T> set,
        string doc
    ) => new(name, type, get, set, doc);

    internal static ValueKey<TSection, bool> Flag(
        string name,
        Func<TSection, bool> get,
        Action<TSection, bool> set,
        string doc
    ) => new(name, new TrueOrFalse(), get, set, doc);

    /// <summary>Declares an optional text. Errors name the expected value with the label.</summary>
    internal static ValueKey<TSection, string?> TextKey(
        string name,
        string label,
        Func<TSection, string?> get,
        Action<TSection, string?> set,
        string doc
    ) => new(name, new OptionalText(new Text(label)), get, set, doc);

    /// <summary>Declares the path of an optional file.</summary>
    internal static ValueKey<TSection, string?> FileKey(
        string name,
        Func<TSection, string?> get,
        Action<TSection, string?> set,
        string doc
    ) => TextKey(name, "a file", get, set, doc);
}
