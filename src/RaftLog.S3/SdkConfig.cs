using Amazon;
using Amazon.Runtime;

namespace RaftLog.S3;

/// <summary>The settings that the SDK's clients for S3 and STS share.</summary>
internal static class SdkConfig
{
    /// <summary>Creates the settings for an endpoint, or without one, for Amazon's service in the region.</summary>
    internal static T Create<T>(string? endpoint, string region, HttpClient http)
        where T : ClientConfig, new()
    {
        // Set the destination first. Without one, the SDK would ask the instance metadata service for a region.
        var config = endpoint is null
            ? new T { RegionEndpoint = RegionEndpoint.GetBySystemName(region) }
            : new T { ServiceURL = endpoint, AuthenticationRegion = region };
        config.DefaultConfigurationMode = DefaultConfigurationMode.Standard;
        config.IgnoreConfiguredEndpointUrls = true;
        config.HttpClientFactory = new SharedClientFactory(http);
        config.MaxErrorRetry = 0;
        config.BufferSize = 64 << 10;

        // Other stores reject the checksum trailers that the SDK sends by default (aws-sdk-net#3615).
        config.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
        config.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
        return config;
    }

    private sealed class SharedClientFactory(HttpClient http) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => http;

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }
}
