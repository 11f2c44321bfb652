namespace RaftLog.Schemas;

/// <summary>A schema is invalid or exceeds a limit, or data does not match its schema.</summary>
public sealed class SchemaException(string message) : Exception(message)
{
    private const int QuotedCharsMax = 120;

    /// <summary>Creates the exception for a position in a text. Lines and columns start at 1.</summary>
    internal static SchemaException At(ReadOnlySpan<char> textBefore, string problem) =>
        new($"line {textBefore.Count('\n') + 1}, column {textBefore.Length - textBefore.LastIndexOf('\n')}: {problem}");

    /// <summary>Shortens user-supplied text for a message.</summary>
    internal static string Clip(string text) =>
        text.Length <= QuotedCharsMax
            ? text
            : text[..(QuotedCharsMax - (char.IsLowSurrogate(text[QuotedCharsMax]) ? 1 : 0))] + "...";
}
