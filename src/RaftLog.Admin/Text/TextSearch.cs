using System.Text;

namespace RaftLog.Admin.Text;

/// <summary>
/// Finds a text in keys, values and headers, in any letter case. In JSON it ignores escapes and the white space around
/// punctuation, so it also finds a fragment that was copied from an indented view.
/// </summary>
internal sealed class TextSearch(string text)
{
    private const string Punctuation = "{}[]:,";

    private readonly string _folded = Fold(RecordText.Unescape(text));

    internal bool IsIn(ReadOnlySpan<byte> bytes)
    {
        var stored = Encoding.UTF8.GetString(bytes);
        return stored.Contains(text, StringComparison.OrdinalIgnoreCase)
            || (
                _folded.Length > 0
                && RecordText.IsJson(stored)
                && Fold(RecordText.Unescape(stored)).Contains(_folded, StringComparison.OrdinalIgnoreCase)
            );
    }

    /// <summary>Also drops backslashes, so that a quote finds an escaped quote.</summary>
    private static string Fold(string json)
    {
        var folded = new StringBuilder(json.Length);
        foreach (var character in json)
        {
            if (Punctuation.Contains(character))
            {
                while (folded.Length > 0 && char.IsWhiteSpace(folded[^1]))
                    folded.Length--;
            }

            var followsPunctuation = folded.Length > 0 && Punctuation.Contains(folded[^1]);
            if (character != '\\' && !(followsPunctuation && char.IsWhiteSpace(character)))
                folded.Append(character);
        }

        return folded.ToString();
    }
}
