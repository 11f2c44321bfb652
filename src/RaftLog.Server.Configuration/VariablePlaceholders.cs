using System.Text.RegularExpressions;

namespace RaftLog.Server.Configuration;

/// <summary>
/// Expands <c>${NAME}</c>, <c>${NAME:-default}</c> and a leading <c>~</c> in the values of a file that asks for it.
/// Any other file means that text, and gets a warning. A warning never shows the value, which may be a password.
/// </summary>
internal sealed partial class VariablePlaceholders(
    IEnumerable<KeyValuePair<string, string>> environment,
    ConfigErrors errors
)
{
    internal const string Key = "expandVariables";
    private const string Advice = $"to expand ${{NAME}} and ~, set {Key}: true";

    private readonly HashSet<string> _unexpanded = [];
    private readonly ILookup<string, string> _variables = environment.ToLookup(
        static each => each.Key,
        static each => each.Value
    );

    /// <summary>Returns the warnings.</summary>
    internal List<string> Apply(ConfigNode tree)
    {
        var isOn = bool.TryParse(tree.Children.GetValueOrDefault(Key)?.Text, out var flag) && flag;
        List<string> warnings = [];
        tree.ReplaceScalars(
            (path, node) =>
            {
                if (node.Origin.Source != OriginKind.File)
                    return node;
                if (Unsupported().IsMatch(node.Text))
                    warnings.Add(
                        $"{node.Origin.Text}: {path} has a $ that is taken as text; write ${{NAME}} for an environment variable, and {{node.id}} for the broker's id"
                    );
                if (!Placeholder().IsMatch(node.Text))
                    return node;
                if (isOn)
                    return ConfigNode.Scalar(
                        node.Origin,
                        Placeholder().Replace(node.Text, match => ValueOf(match, path, node))
                    );
                _unexpanded.Add(path);
                warnings.Add($"{node.Origin.Text}: {path} has a placeholder, which is taken as text; {Advice}");
                return node;
            }
        );
        return warnings;
    }

    /// <summary>Adds the advice to the error of a value with a placeholder, because errors hide warnings.</summary>
    internal ConfigError Explain(ConfigError error) =>
        _unexpanded.Contains(error.Path) ? error with { Problem = $"{error.Problem}; {Advice}" } : error;

    [GeneratedRegex(@"^\$[A-Z_][A-Z0-9_]*(?=$|[/\\:])|\$\{node\.id\}")]
    private static partial Regex Unsupported();

    [GeneratedRegex(@"^~(?=$|[/\\])|\$\$\{|\$\{(?<name>[A-Za-z_][A-Za-z0-9_]*)(?::-(?<default>[^}]*))?\}")]
    private static partial Regex Placeholder();

    private string ValueOf(Match match, string path, ConfigNode node)
    {
        if (match.Value == "$${")
            return "${";
        var name =
            match.Value != "~" ? match.Groups["name"].Value
            : OperatingSystem.IsWindows() ? "USERPROFILE"
            : "HOME";
        if (_variables[name].LastOrDefault() is { Length: > 0 } value)
            return value;
        if (!match.Groups["default"].Success)
            errors.Add(node.Origin, path, $"needs the environment variable {name}, which is empty or not set");
        return match.Groups["default"].Value;
    }
}
