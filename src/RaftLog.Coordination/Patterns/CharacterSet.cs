using System.Globalization;

namespace RaftLog.Coordination.Patterns;

/// <summary>A character class of a regular expression: ranges of UTF-16 code units, and Unicode categories.</summary>
internal sealed class CharacterSet(bool isNegated, bool ignoresCase)
{
    /// <summary>The names of the Unicode categories, in the order of <see cref="UnicodeCategory"/>.</summary>
    private static readonly string[] CategoryNames =
        "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So Cn".Split(' ');

    private readonly List<(int First, int Last)> _ranges = [];
    private int _categories;

    /// <summary>The cost of one call to <see cref="Contains"/>, in matcher steps.</summary>
    internal int Cost => _ranges.Count * (ignoresCase ? 2 : 1);

    internal void Add(int first, int last) => _ranges.Add((first, last));

    /// <summary>Adds a POSIX class, or its complement. Returns false for an unknown name.</summary>
    internal bool TryAddPosix(string name, bool isComplement)
    {
        if (BoundsOf(ignoresCase && name is "lower" or "upper" ? "alpha" : name) is not { } bounds)
            return false;
        var next = 0;
        for (var i = 0; i < bounds.Length; i += 2)
        {
            if (isComplement)
                Add(next, bounds[i] - 1);
            else
                Add(bounds[i], bounds[i + 1]);
            next = bounds[i + 1] + 1;
        }

        if (isComplement)
            Add(next, char.MaxValue);
        return true;
    }

    /// <summary>
    /// Adds a category such as <c>L</c> or <c>Lu</c>, or its complement. Returns false for an unknown name.
    /// </summary>
    internal bool TryAddCategory(string name, bool isComplement)
    {
        var categories = 0;
        for (var i = 0; i < CategoryNames.Length; i++)
        {
            if (name.Length > 0 && CategoryNames[i].StartsWith(name, StringComparison.Ordinal))
                categories |= 1 << i;
        }

        _categories |= isComplement ? ~categories : categories;
        return categories != 0;
    }

    internal bool Contains(char unit) => isNegated != (Lists(unit) || (ignoresCase && Lists(OtherCaseOf(unit))));

    private static char OtherCaseOf(char unit) =>
        char.IsUpper(unit) ? char.ToLowerInvariant(unit) : char.ToUpperInvariant(unit);

    /// <summary>Returns the ranges of a POSIX class in ascending order, as pairs of first and last character.</summary>
    private static string? BoundsOf(string posixName) =>
        posixName switch
        {
            "alnum" => "09AZaz",
            "alpha" => "AZaz",
            "ascii" => "\0\u007F",
            "blank" => "\t\t  ",
            "cntrl" => "\0\u001F\u007F\u007F",
            "digit" => "09",
            "graph" => "!~",
            "lower" => "az",
            "print" => " ~",
            "punct" => "!/:@[`{~",
            "space" => "\t\r  ",
            "upper" => "AZ",
            "word" => "09AZ__az",
            "xdigit" => "09AFaf",
            _ => null,
        };

    private bool Lists(char unit)
    {
        foreach (var (first, last) in _ranges)
        {
            if (first <= unit && unit <= last)
                return true;
        }

        return _categories != 0 && (_categories & (1 << (int)char.GetUnicodeCategory(unit))) != 0;
    }
}
