using Microsoft.Extensions.Options;

namespace RaftLog.Client.Hosting;

/// <summary>Validates client options at application startup instead of at the first send.</summary>
/// <param name="name">The cluster name.</param>
/// <param name="place">The source of the options, for error messages.</param>
internal sealed class ClientOptionsValidator(string name, string place) : IValidateOptions<RaftLogClientOptions>
{
    public ValidateOptionsResult Validate(string? validated, RaftLogClientOptions options)
    {
        if (validated != name)
            return ValidateOptionsResult.Skip;
        try
        {
            // An unused client holds no resources and need not be disposed.
            _ = new RaftLogClient(options);
            return ValidateOptionsResult.Success;
        }
        catch (ArgumentException e)
        {
            return ValidateOptionsResult.Fail($"{place}: {ExceptionMessages.Of(e)}");
        }
    }
}
