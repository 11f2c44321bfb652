using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace RaftLog.Coordination.Patterns;

/// <summary>
/// Compiles a regular expression in RE2's syntax, which Kafka uses, into a Thompson NFA of bounded size.
/// </summary>
internal sealed class PatternCompiler
{
    /// <summary>The maximum length of an expression, in characters.</summary>
    internal const int LengthMax = 4096;

    /// <summary>The maximum product of nested repetition counts, as in RE2.</summary>
    private const int RepetitionsMax = 1000;

    /// <summary>
    /// The maximum number of NFA states that counted repetitions may add. The length of the expression limits the
    /// number of all other states.
    /// </summary>
    private const int CopiedStatesMax = 20_000;

    private const int DepthMax = 200;

    private readonly string _text;
    private readonly List<PatternState> _states = [];
    private (bool IgnoresCase, bool IsMultiline, bool DotMatchesNewline) _flags;
    private int _at;
    private int _copiedStates;

    private PatternCompiler(string text) => _text = text;

    private ReadOnlySpan<char> Rest => _text.AsSpan(_at);

    /// <summary>Compiles an expression. The first state is the start, and the last one accepts.</summary>
    internal static bool TryCompile(
        string text,
        [NotNullWhen(true)] out PatternState[]? states,
        [NotNullWhen(false)] out string? problem
    )
    {
        try
        {
            (states, problem) = (new PatternCompiler(text).Compile(), null);
            return true;
        }
        catch (FormatException e)
        {
            (states, problem) = (null, e.Message);
            return false;
        }
    }

    private static int? CountOf(ReadOnlySpan<char> digits)
    {
        if (digits.IsEmpty || digits.ContainsAnyExceptInRange('0', '9'))
            return null;
        return int.TryParse(digits, CultureInfo.InvariantCulture, out var count) ? count : int.MaxValue;
    }

    private PatternState[] Compile()
    {
        if (_text.Length > LengthMax)
            throw new FormatException($"expression is longer than {LengthMax} characters");
        Alternation(depth: 0);
        if (!Rest.IsEmpty)
            throw new FormatException("unexpected )");
        return [.. _states, new(PatternStateKind.Accept)];
    }

    /// <summary>
    /// Compiles up to the end of the group. Like the methods that it calls, it returns the largest product of nested
    /// repetition counts.
    /// </summary>
    private int Alternation(int depth)
    {
        if (depth > DepthMax)
            throw new FormatException($"groups are nested more than {DepthMax} deep");
        List<int> exits = [];
        var repetitions = 1;
        while (true)
        {
            var start = _states.Count;
            while (Rest is [not ('|' or ')'), ..])
                repetitions = Math.Max(repetitions, Term(depth));
            if (!Skip("|"))
                break;
            _states.Insert(start, new(PatternStateKind.Fork, _states.Count - start + 2));
            exits.Add(_states.Count);
            _states.Add(default);
        }

        foreach (var exit in exits)
            _states[exit] = new(PatternStateKind.Jump, _states.Count - exit);
        return repetitions;
    }

    private int Term(int depth)
    {
        var (start, repetitions) = (_states.Count, 1);
        if (Quantifier() is not null)
            throw new FormatException("missing argument to repetition operator");
        if (Skip("("))
        {
            var outerFlags = _flags;
            if (Skip("?") && !GroupPrefix())
                return 1;
            repetitions = Alternation(depth + 1);
            if (!Skip(")"))
                throw new FormatException("missing closing )");
            _flags = outerFlags;
        }
        else if (Skip(@"\Q"))
        {
            while (!Rest.IsEmpty && !Skip(@"\E"))
                _states.Add(new(PatternStateKind.Character, Characters: Literal(Take())));
            start = Math.Max(start, _states.Count - 1);
        }
        else
        {
            _states.Add(
                Assertion() is { } assertion
                    ? new(assertion)
                    : new(PatternStateKind.Character, Characters: Characters())
            );
        }

        if (Quantifier() is not var (least, most))
            return repetitions;
        // Ignore the lazy modifier: lazy and greedy quantifiers accept the same whole names.
        Skip("?");
        var product = (long)Math.Max(most ?? least, 1) * repetitions;
        if (product > RepetitionsMax || least > most)
            throw new FormatException($"invalid repeat count; nested counts may multiply to {RepetitionsMax}");
        Repeat(start, least, most);
        return (int)product;
    }

    /// <summary>
    /// Reads the name or the flags after <c>(?</c>. Returns false for flags without a group, such as <c>(?i)</c>.
    /// </summary>
    private bool GroupPrefix()
    {
        if (Skip("P<") || Skip("<"))
        {
            var name = TakeUntil(">");
            return name.Length > 0 && name.All(static unit => char.IsAsciiLetterOrDigit(unit) || unit == '_')
                ? true
                : throw new FormatException("invalid named capture");
        }

        var isOn = true;
        while (true)
        {
            var flag = Take();
            if (flag is ':' or ')')
                return flag == ':';
            if (flag == '-')
                isOn = false;
            else if (flag == 'i')
                _flags.IgnoresCase = isOn;
            else if (flag == 'm')
                _flags.IsMultiline = isOn;
            else if (flag == 's')
                _flags.DotMatchesNewline = isOn;
            else if (flag != 'U')
                throw new FormatException($"invalid or unsupported Perl syntax: `(?{flag}`");
        }
    }

    private (int Least, int? Most)? Quantifier()
    {
        if (Skip("*"))
            return (0, null);
        if (Skip("+"))
            return (1, null);
        if (Skip("?"))
            return (0, 1);

        // A brace that does not start a repetition count is a literal.
        var end = Rest is ['{', ..] ? Rest.IndexOf('}') : -1;
        if (end < 0)
            return null;
        var bounds = Rest[1..end];
        var comma = bounds.IndexOf(',');
        var most = CountOf(bounds[(comma + 1)..]);
        if (
            CountOf(comma < 0 ? bounds : bounds[..comma]) is not { } least
            || (most is null && comma != bounds.Length - 1)
        )
            return null;
        _at += end + 1;
        return (least, most);
    }

    /// <summary>Replaces the states starting at <paramref name="start"/> with their repetition.</summary>
    private void Repeat(int start, int least, int? most)
    {
        var (length, copies) = (_states.Count - start, most ?? Math.Max(least, 1));
        if (copies == 0)
        {
            _states.RemoveRange(start, length);
            return;
        }

        _copiedStates += (copies - 1) * (length + 1);
        if (_copiedStates > CopiedStatesMax)
            throw new FormatException($"repetitions expand to more than {CopiedStatesMax} states; use smaller counts");
        for (var copy = 1; copy < copies; copy++)
        {
            if (copy >= least)
                _states.Add(new(PatternStateKind.Fork, (copies - copy) * (length + 1)));
            for (var i = 0; i < length; i++)
                _states.Add(_states[start + i]);
        }

        if (most is null)
            _states.Add(new(PatternStateKind.Fork, -length));
        if (least == 0)
            _states.Insert(start, new(PatternStateKind.Fork, _states.Count - start + 1));
    }

    private PatternStateKind? Assertion()
    {
        if (Skip("^"))
            return _flags.IsMultiline ? PatternStateKind.LineStart : PatternStateKind.TextStart;
        if (Skip("$"))
            return _flags.IsMultiline ? PatternStateKind.LineEnd : PatternStateKind.TextEnd;
        if (Skip(@"\A"))
            return PatternStateKind.TextStart;
        if (Skip(@"\z"))
            return PatternStateKind.TextEnd;
        if (Skip(@"\b"))
            return PatternStateKind.WordBoundary;
        return Skip(@"\B") ? PatternStateKind.NoWordBoundary : null;
    }

    private CharacterSet Characters()
    {
        if (Skip("["))
            return BracketedClass();
        if (Skip("."))
        {
            var any = new CharacterSet(isNegated: true, ignoresCase: false);
            if (!_flags.DotMatchesNewline)
                any.Add('\n', '\n');
            return any;
        }

        var set = new CharacterSet(isNegated: false, _flags.IgnoresCase);
        return TryAddEscapedClass(set) ? set : Literal(Character());
    }

    private CharacterSet Literal(char unit)
    {
        var set = new CharacterSet(isNegated: false, _flags.IgnoresCase);
        set.Add(unit, unit);
        return set;
    }

    private CharacterSet BracketedClass()
    {
        var set = new CharacterSet(isNegated: Skip("^"), _flags.IgnoresCase);
        do
        {
            if (Rest.IsEmpty)
                throw new FormatException("missing closing ]");
            if (TryAddPosixClass(set) || TryAddEscapedClass(set))
                continue;
            var first = Character();
            var last = Rest is ['-', not ']', ..] && Skip("-") ? Character() : first;
            if (last < first)
                throw new FormatException($"invalid character class range: `{first}-{last}`");
            set.Add(first, last);
        } while (!Skip("]"));
        return set;
    }

    private bool TryAddPosixClass(CharacterSet set)
    {
        if (Rest is not ['[', ':', .. var after] || !after.Contains(":]", StringComparison.Ordinal))
            return false;
        _at += 2;
        var (isComplement, name) = (Skip("^"), TakeUntil(":]"));
        return set.TryAddPosix(name, isComplement)
            ? true
            : throw new FormatException($"invalid character class range: `[:{name}:]`");
    }

    private bool TryAddEscapedClass(CharacterSet set)
    {
        if (Rest is not ['\\', ('d' or 'D' or 's' or 'S' or 'w' or 'W' or 'p' or 'P') and var letter, ..])
            return false;
        _at += 2;
        var isComplement = char.IsUpper(letter);
        if (letter is not ('p' or 'P'))
            return set.TryAddPosix(
                letter switch
                {
                    'd' or 'D' => "digit",
                    's' or 'S' => "space",
                    _ => "word",
                },
                isComplement
            );
        var isBraced = Skip("{");
        if (isBraced && Skip("^"))
            isComplement = !isComplement;
        var name = isBraced ? TakeUntil("}") : Take().ToString();
        return set.TryAddCategory(name, isComplement)
            ? true
            : throw new FormatException($"unknown Unicode category: `{name}`");
    }

    private char Character() =>
        !Skip(@"\")
            ? Take()
            : Take() switch
            {
                'a' => '\a',
                'f' => '\f',
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                'v' => '\v',
                '0' => Octal(),
                'x' => Hexadecimal(),
                var other => char.IsAsciiLetterOrDigit(other)
                    ? throw new FormatException($"invalid escape sequence: `\\{other}`")
                    : other,
            };

    private char Octal()
    {
        var value = 0;
        for (var i = 0; i < 2 && Rest is [>= '0' and <= '7', ..]; i++)
            value = (value * 8) + (Take() - '0');
        return (char)value;
    }

    private char Hexadecimal()
    {
        var digits = Skip("{") ? TakeUntil("}") : $"{Take()}{Take()}";
        return ushort.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var unit)
            ? (char)unit
            : throw new FormatException($"invalid escape sequence: `\\x{{{digits}}}`");
    }

    private bool Skip(string expected)
    {
        if (!Rest.StartsWith(expected, StringComparison.Ordinal))
            return false;
        _at += expected.Length;
        return true;
    }

    private char Take() => Rest.IsEmpty ? throw new FormatException("unexpected end of expression") : _text[_at++];

    private string TakeUntil(string end)
    {
        var length = Rest.IndexOf(end, StringComparison.Ordinal);
        if (length < 0)
            throw new FormatException($"missing closing {end}");
        var taken = _text.Substring(_at, length);
        _at += length + end.Length;
        return taken;
    }
}
