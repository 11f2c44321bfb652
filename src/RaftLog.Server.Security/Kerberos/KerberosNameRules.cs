using System.Globalization;
using System.Text.RegularExpressions;

namespace RaftLog.Server.Security.Kerberos;

/// <summary>
/// Maps a Kerberos principal to a user name, with Kafka's <c>sasl.kerberos.principal.to.local.rules</c>. The first rule
/// that applies wins.
/// </summary>
/// <remarks>
/// <c>DEFAULT</c> applies to the default realm, and gives the first component.
/// <c>RULE:[N:format](filter)s/pattern/replacement/g/L</c> applies to a principal of N components whose format matches
/// the filter. In the format, <c>$0</c> is the realm. All parts after the brackets are optional.
/// </remarks>
internal sealed partial class KerberosNameRules
{
    private readonly List<Rule?> _rules;

    /// <exception cref="FormatException">A rule is invalid; the message gives the reason.</exception>
    internal KerberosNameRules(IEnumerable<string> rules) => _rules = [.. rules.Select(Parse)];

    /// <summary>Returns the name without <c>User:</c>, or null if no rule gives a name without / and @.</summary>
    /// <exception cref="RegexMatchTimeoutException">A pattern took too long.</exception>
    internal string? NameOf(string principal, string ownRealm)
    {
        if (Principal().Match(principal) is not { Success: true } match)
            return null;
        string[] parts = [match.Groups["realm"].Value, .. match.Groups["name"].Value.Split('/')];
        var name = _rules
            .Select(rule =>
                rule is not null ? rule.Apply(parts)
                : parts[0] == ownRealm ? parts[1]
                : null
            )
            .FirstOrDefault(static name => name is not null);
        return name is { Length: > 0 } && name.AsSpan().IndexOfAny('/', '@') < 0 ? name : null;
    }

    /// <returns>Null for <c>DEFAULT</c>.</returns>
    private static Rule? Parse(string text)
    {
        if (text == "DEFAULT")
            return null;
        if (RuleSyntax().Match(text) is not { Success: true, Groups: var parts })
            throw new FormatException(
                $"'{text}' is neither DEFAULT nor RULE:[N:format](filter)s/pattern/replacement/; write each rule as its own list item, without Kafka's commas"
            );
        var (components, format) = (int.Parse(parts["n"].Value, CultureInfo.InvariantCulture), parts["format"].Value);
        if (Parameter().Matches(format).Any(each => each.Length != 2 || each.Value[1] - '0' > components))
            throw new FormatException($"the format of '{text}' may use only $0 to ${components}");
        return new Rule(
            components,
            format,
            parts["filter"] is { Success: true } filter ? new(filter.Value, "") : null,
            parts["pattern"] is { Success: true } pattern ? new(pattern.Value, parts["replacement"].Value) : null,
            parts["all"].Success,
            parts["letters"].Value
        );
    }

    /// <summary>A backslash escapes a separator, so that such a name could pass for another.</summary>
    [GeneratedRegex(@"\A(?<name>[^/@\\]+(/[^/@\\]+)?)@(?<realm>[^/@\\]+)\z")]
    private static partial Regex Principal();

    [GeneratedRegex(
        @"\ARULE:\[(?<n>[0-9]):(?<format>[^\]]*)\](\((?<filter>[^)]*)\))?(s/(?<pattern>[^/]*)/(?<replacement>[^/]*)/(?<all>g)?)?/?(?<letters>[LU]?)\z"
    )]
    private static partial Regex RuleSyntax();

    [GeneratedRegex(@"\$[0-9]*")]
    private static partial Regex Parameter();

    private sealed record Rule(
        int Components,
        string Format,
        JavaSubstitution? Filter,
        JavaSubstitution? Substitution,
        bool ReplacesAll,
        string Letters
    )
    {
        /// <param name="parts">The realm, and then the components.</param>
        internal string? Apply(string[] parts)
        {
            if (parts.Length - 1 != Components)
                return null;
            var name = Parameter().Replace(Format, each => parts[each.Value[1] - '0']);
            if (Filter?.Matches(name) == false)
                return null;
            name = Substitution?.Replace(name, ReplacesAll) ?? name;
            return Letters switch
            {
                "L" => name.ToLowerInvariant(),
                "U" => name.ToUpperInvariant(),
                _ => name,
            };
        }
    }
}
