namespace RaftLog.Client.Hosting;

internal static class ExceptionMessages
{
    /// <summary>
    /// Returns the message without the parameter name that .NET appends, which is meaningless in a configuration error.
    /// </summary>
    internal static string Of(ArgumentException exception)
    {
        var at = exception.Message.IndexOf(" (Parameter '", StringComparison.Ordinal);
        return at < 0 ? exception.Message : exception.Message[..at];
    }
}
