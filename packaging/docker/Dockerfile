# Run `./ostraka package` on Linux first. The build context is dist/.

FROM debian:12-slim AS unpack
ARG VERSION=0.5.0
COPY ostraka-${VERSION}-linux-*.tar.gz /archives/
RUN mkdir /opt/ostraka \
    && tar -xzf "/archives/ostraka-${VERSION}-linux-$(uname -m).tar.gz" -C /opt/ostraka --strip-components=1

FROM debian:12-slim AS server
# The Helm chart's jobs use curl and jq, and the Compose file openssl.
RUN apt-get update && apt-get install --yes --no-install-recommends curl jq openssl && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 ostraka && install -d -o ostraka -g ostraka /data/db
COPY --from=unpack /opt/ostraka /opt/ostraka
ENV PATH=/opt/ostraka/bin:$PATH LANG=C.UTF-8
USER 10001
# Fails the build if the runtime needs a newer C library than this base has.
RUN ostraka version
VOLUME /data/db
EXPOSE 27017
ENTRYPOINT ["ostraka"]
CMD ["cluster", "--auth", "--bind-ip", "0.0.0.0", "--data", "/data/db"]
