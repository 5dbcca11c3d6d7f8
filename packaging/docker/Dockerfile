# Run `./ostraka package` on Linux first. The build context is dist/.

# The one-time setup steps of compose.yaml.
FROM node:22-bookworm AS setup
RUN npm install --global --omit=optional --ignore-scripts mongosh@2.12.0

FROM debian:12-slim AS unpack
ARG VERSION=0.4.0
COPY ostraka-${VERSION}-linux-*.tar.gz /archives/
RUN mkdir /opt/ostraka \
    && tar -xzf "/archives/ostraka-${VERSION}-linux-$(uname -m).tar.gz" -C /opt/ostraka --strip-components=1

FROM debian:12-slim AS server
COPY --from=unpack /opt/ostraka /opt/ostraka
RUN useradd --uid 10001 ostraka && install -d -o ostraka -g ostraka /data/db
ENV PATH=/opt/ostraka/bin:$PATH LANG=C.UTF-8
USER 10001
VOLUME /data/db
EXPOSE 27017
ENTRYPOINT ["ostraka"]
CMD ["cluster", "--auth", "--bind-ip", "0.0.0.0", "--data", "/data/db"]
