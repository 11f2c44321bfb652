using System.CommandLine;
using System.CommandLine.Parsing;

namespace RaftLog.Chaos.CommandLine;

/// <summary>A named argument that several suites can share.</summary>
internal abstract record Flag(string Name, string Description)
{
    internal abstract Option ToOption();
}

/// <summary>A named argument with a value. It is required unless it has a default.</summary>
internal sealed record Flag<T>(string Name, string Description) : Flag(Name, Description)
{
    private Func<T>? DefaultValue { get; init; }

    private (Func<T, bool> Holds, string Expected)? Rule { get; init; }

    private string[] Choices { get; init; } = [];

    internal Flag<T> Default(T value) => this with { DefaultValue = () => value };

    internal Flag<T> Where(Func<T, bool> holds, string expected) => this with { Rule = (holds, expected) };

    internal Flag<T> OneOf(params string[] choices) => this with { Choices = choices };

    internal override Option ToOption()
    {
        var option = new Option<T>(Name) { Description = Description, Required = DefaultValue is null };
        if (DefaultValue is not null && DefaultValue() is not null)
            option.DefaultValueFactory = _ => DefaultValue();
        if (Choices.Length > 0)
            option.AcceptOnlyFromAmong(Choices);
        if (Rule is var (holds, expected))
        {
            option.Validators.Add(result =>
            {
                if (TryGetValue(result, out var value) && !holds(value))
                    result.AddError($"Option '{Name}' must be {expected}, not '{value}'.");
            });
        }

        return option;
    }

    /// <summary>Returns false for a value of the wrong type, which the parser reports.</summary>
    private static bool TryGetValue(OptionResult result, out T value)
    {
        try
        {
            value = result.GetValueOrDefault<T>();
            return true;
        }
        catch (InvalidOperationException)
        {
            value = default!; // unused
            return false;
        }
    }
}
