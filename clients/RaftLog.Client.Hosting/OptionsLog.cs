using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Hosting;

/// <summary>Warnings about configuration that is valid but probably unintended. Event ids 220-229.</summary>
internal static partial class OptionsLog
{
    [LoggerMessage(
        220,
        LogLevel.Warning,
        "{Path}: null or {{}} has no effect: values from earlier configuration sources still apply. Write {Path}:{Remedy}"
    )]
    internal static partial void NullChangesNothing(ILogger logger, string path, string remedy);
}
