using System.Runtime.CompilerServices;

namespace RaftLog.Schemas;

/// <summary>
/// Limits the time and the stack depth of one parse, comparison or conversion. A step costs about as much as a
/// dictionary lookup. Every recursive function spends at least one step.
/// </summary>
internal sealed class WorkBudget
{
    private const long StepsMax = 4_000_000;
    private const int CharsPerStep = 8;

    private long _spent;

    /// <exception cref="SchemaException">The budget or the stack is exhausted.</exception>
    internal void Spend(long steps = 1)
    {
        if ((_spent += steps) > StepsMax)
            throw new SchemaException($"too complex: processing takes more than {StepsMax} steps");
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new SchemaException("too complex: types are nested or chained too deeply");
    }

    /// <summary>Spends the steps for copying or hashing a text, and returns the text.</summary>
    internal string SpendOn(string text)
    {
        SpendOnBytes(text.Length);
        return text;
    }

    internal void SpendOnBytes(int count) => Spend(1 + (count / CharsPerStep));
}
