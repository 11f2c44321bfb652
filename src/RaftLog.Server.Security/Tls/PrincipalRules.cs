using System.Text;

namespace RaftLog.Server.Security.Tls;

/// <summary>
/// Maps a certificate subject to a principal, with Kafka's <c>ssl.principal.mapping.rules</c> syntax.
/// <c>RULE:pattern/replacement/</c> may end in <c>L</c> or <c>U</c> for lower or upper case; <c>DEFAULT</c> keeps the
/// subject unchanged. The first rule that matches the whole subject wins.
/// </summary>
internal sealed class PrincipalRules
{
    private const string Subject = "DEFAULT";
    private const string Start = "RULE:";

    private readonly List<Rule> _rules = [];

    private PrincipalRules() { }

    /// <summary>Parses comma-separated rules.</summary>
    /// <param name="text">The rules; null for <c>DEFAULT</c>.</param>
    /// <exception cref="FormatException">The rules are invalid; the message gives the reason.</exception>
    internal static PrincipalRules Parse(string? text)
    {
        var rules = new PrincipalRules();
        var rest = (text ?? Subject).AsSpan().Trim();
        while (true)
        {
            rules._rules.Add(ReadRule(ref rest));
            rest = rest.TrimStart();
            if (rest.IsEmpty)
                return rules;
            if (rest[0] != ',')
                throw new FormatException($"expected a comma before '{rest}'");
            rest = rest[1..].TrimStart();
        }
    }

    /// <summary>Returns the principal's name without <c>User:</c>, or null if no rule matches.</summary>
    internal string? NameOf(string subject)
    {
        foreach (var rule in _rules)
        {
            if (rule.NameOf(subject) is { Length: > 0 } name)
                return name;
        }

        return null;
    }

    private static Rule ReadRule(ref ReadOnlySpan<char> rest)
    {
        if (rest.StartsWith(Subject, StringComparison.Ordinal))
        {
            rest = rest[Subject.Length..];
            return new Rule(null, ' ');
        }

        if (!rest.StartsWith(Start, StringComparison.Ordinal))
            throw new FormatException($"'{rest}' begins with neither {Start} nor {Subject}");
        var rule = rest.ToString();
        rest = rest[Start.Length..];
        var pattern = ReadPart(ref rest, rule);
        var replacement = ReadPart(ref rest, rule);
        var letters = ' ';
        if (rest is ['L' or 'U', ..])
        {
            letters = rest[0];
            rest = rest[1..];
        }

        return new Rule(new JavaSubstitution(pattern, replacement), letters);
    }

    /// <summary>Reads up to the next unescaped slash.</summary>
    private static string ReadPart(ref ReadOnlySpan<char> rest, string rule)
    {
        var part = new StringBuilder();
        for (var i = 0; i < rest.Length; i++)
        {
            if (rest[i] == '/')
            {
                rest = rest[(i + 1)..];
                return part.ToString();
            }

            if (rest[i] == '\\' && i + 1 < rest.Length)
            {
                if (rest[i + 1] != '/')
                    part.Append('\\');
                i++;
            }

            part.Append(rest[i]);
        }

        throw new FormatException($"'{rule}' is missing a slash; expected RULE:pattern/replacement/");
    }

    private sealed record Rule(JavaSubstitution? Substitution, char Letters)
    {
        internal string? NameOf(string subject)
        {
            if (Substitution is null)
                return subject;
            if (Substitution.Apply(subject) is not { } name)
                return null;
            return Letters switch
            {
                'L' => name.ToLowerInvariant(),
                'U' => name.ToUpperInvariant(),
                _ => name,
            };
        }
    }
}
